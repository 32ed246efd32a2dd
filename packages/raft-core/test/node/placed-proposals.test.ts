import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { PlacedProposals } from '../../src/node/proposals/placed-proposals.ts'
import type { Proposal } from '../../src/node/proposals/proposal.ts'

test('behaves like a Map by index, even if proposals enter and leave out of order', () => {
  const step = fc.tuple(fc.constantFrom('add', 'add', 'take', 'takeUpTo'), fc.nat(12))
  fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const placed = new PlacedProposals<null>()
      const model = new Map<number, Proposal<null>>()
      for (const [serial, [method, index]] of steps.entries()) {
        if (method === 'add') {
          const proposal = {
            serial,
            index,
            stage: null,
            command: Uint8Array.of(1),
          } as Proposal<null>
          expect(placed.add(proposal)).toBe(model.get(index))
          model.set(index, proposal)
        } else if (method === 'take') {
          expect(placed.take(index)).toBe(model.get(index))
          model.delete(index)
        } else {
          const matches = (proposal: Proposal<null>): boolean => proposal.index <= index
          const expected = [...model.values()].filter(matches).sort((a, b) => a.index - b.index)
          expect(placed.takeAll(matches)).toEqual(expected)
          for (const proposal of expected) model.delete(proposal.index)
        }
        expect(placed.size).toBe(model.size)
        expect(placed.bytes).toBe(model.size)
      }
    }),
  )
})
