import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { decodeCommand, encodeCommand, kvStateMachine, type KvStateMachine } from '../src/index.ts'
import { Model } from './model.ts'
import { command, range } from './random-commands.ts'
import { apply, range as rangeRequest } from './requests.ts'

const step = fc.oneof(
  { weight: 12, arbitrary: fc.record({ type: fc.constant('apply'), command }) },
  { weight: 6, arbitrary: fc.record({ type: fc.constant('range'), request: range }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('take') }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('restore') }) },
)

// Options for three compaction speeds: immediate, very slow and medium.
const pace = fc.constantFrom({}, { sweepAtOnce: 0, sweepPerCommand: 1 }, { sweepAtOnce: 2 })

describe('model-based tests', () => {
  test('the state machine matches the reference model across compactions, snapshots and restores', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { maxLength: 60, size: 'max' }),
        pace,
        async (steps, options) => {
          let machine = kvStateMachine(options)
          let model = new Model()
          let taken = { model: model.copy(), chunks: machine.snapshot() }
          for (const next of steps) {
            if (next.type === 'apply') {
              expect(apply(machine, next.command)).toEqual(model.apply(next.command))
            } else if (next.type === 'range') {
              expect(machine.range(next.request)).toEqual(model.range(next.request))
            } else if (next.type === 'take') {
              taken = { model: model.copy(), chunks: machine.snapshot() }
            } else {
              const restored = kvStateMachine(options)
              await restored.restore(taken.chunks)
              machine = restored
              model = taken.model
              taken = { model: model.copy(), chunks: machine.snapshot() }
            }
          }
          expectSame(machine, model)
        },
      ),
      { numRuns: 400 },
    )
  })

  test('commands round-trip through the codec', () => {
    fc.assert(
      fc.property(command, (original) => {
        expect(decodeCommand(encodeCommand(original))).toEqual(original)
      }),
      { numRuns: 1000 },
    )
  })

  test('applying a corrupt command never throws', () => {
    fc.assert(
      fc.property(command, fc.nat(), fc.nat(255), fc.nat(), (original, at, byte, cut) => {
        const data = encodeCommand(original).slice()
        data[at % data.length] = byte
        const machine = kvStateMachine({ stopAtUnknownCommand: false })
        for (const altered of [data, data.subarray(0, cut % (data.length + 1))]) {
          const results = machine.apply([{ index: 1, term: 1, data: altered }])
          expect(results).toHaveLength(1)
        }
      }),
      { numRuns: 2000 },
    )
  })
})

function expectSame(machine: KvStateMachine, model: Model): void {
  expect(machine.revision).toBe(model.revision)
  expect(machine.compactRevision).toBe(model.compactRevision)
  for (let at = 0; at <= model.revision + 1; at++) {
    for (const limit of [0, 1]) {
      const request = rangeRequest('\0', '\0', { revision: at, limit })
      expect(machine.range(request)).toEqual(model.range(request))
    }
  }
  expect(machine.leases()).toEqual(model.leases.toSorted((a, b) => (a.id < b.id ? -1 : 1)))
  for (const lease of model.leases) {
    expect(machine.lease(lease.id)).toEqual(lease)
    const keys = model.attached(lease.id).map((version) => version.key)
    expect(machine.keysOfLease(lease.id)).toEqual(keys)
  }
  const all = model.range(rangeRequest('\0', '\0'))
  expect(all).toMatchObject({ count: machine.keyCount })
}
