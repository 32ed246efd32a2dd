import * as fc from 'fast-check'
import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { RoundRobin } from '../src/watch/round-robin.ts'
import { IntervalIndex } from '../src/watch/interval-index.ts'
import type { Bounds } from '../src/engine/key.ts'

const key = fc.integer({ min: 0, max: 40 }).map((at) => String.fromCharCode(97 + at))
const bounds: fc.Arbitrary<Bounds> = fc.oneof(
  key.map((from) => ({ from, to: `${from}\0`, single: true })),
  fc.record({ from: key, to: fc.option(key), single: fc.constant(false) }),
)

test('the interval tree matches a linear search under random inserts and removals', () => {
  const step = fc.record({ bounds, remove: fc.boolean(), which: fc.nat() })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const index = new IntervalIndex<{ bounds: Bounds }>()
      const all: { bounds: Bounds }[] = []
      for (const { bounds: of, remove, which } of steps) {
        if (remove && all.length > 0) {
          const [gone] = all.splice(which % all.length, 1)
          index.remove(gone!.bounds, gone!)
        } else {
          const member = { bounds: of }
          all.push(member)
          index.add(of, member)
        }
      }
      expect(index.size).toBe(all.length)
      for (let at = 96; at < 140; at++) {
        const probe = String.fromCharCode(at)
        const found = new Set<object>()
        index.forEach(probe, (member) => found.add(member))
        const expected = all.filter(({ bounds: { from, to, single } }) =>
          single ? probe === from : probe >= from && (to === null || probe < to),
        )
        expect(found).toEqual(new Set(expected))
        expect(found.size).toBe(expected.length)
      }
    }),
    { numRuns: scaled(50, 300) },
  )
})

test('RoundRobin keeps its position when items are added or removed', () => {
  const circle = new RoundRobin<string>()
  expect(circle.next()).toBeUndefined()
  for (const member of ['a', 'b', 'c']) circle.add(member)
  expect([circle.next(), circle.next()]).toEqual(['a', 'b'])
  circle.add('d')
  circle.delete('c')
  expect([circle.next(), circle.next(), circle.next()]).toEqual(['d', 'a', 'b'])
  circle.delete('d')
  circle.add('d')
  expect([circle.next(), circle.next(), circle.next()]).toEqual(['d', 'a', 'b'])
  for (const member of ['a', 'b', 'd']) circle.delete(member)
  expect(circle.next()).toBeUndefined()
})

test('overlapping ranges that share their bounds are found until they are removed', () => {
  // Digits expose a comparison with null, which JavaScript evaluates numerically.
  const digit = fc.constantFrom(...Array.from('123456'))
  const range = fc.record({ from: digit, to: fc.option(digit), single: fc.constant(false) })
  fc.assert(
    fc.property(fc.array(range, { maxLength: 30, size: 'max' }), (ranges) => {
      const index = new IntervalIndex<Bounds>()
      for (const each of ranges) index.add(each, each)
      const left = new Set(ranges)
      for (const removed of ranges) {
        index.remove(removed, removed)
        left.delete(removed)
        for (const probe of '0123456') {
          let found = 0
          index.forEach(probe, () => (found += 1))
          const { length } = [...left].filter(
            ({ from, to }) => from <= probe && probe < (to ?? 'z'),
          )
          expect([found, index.covers(probe)]).toEqual([length, length > 0])
        }
      }
    }),
    { numRuns: scaled(10, 30), seed: 1 },
  )
})

test.each([1, -1])(
  'ranges that are added in order do not overflow the stack (step: %i)',
  (step) => {
    const index = new IntervalIndex<object>()
    for (let at = 0; at < 20_000; at++)
      index.add({ from: `${50_000 + step * at}`, to: null, single: false }, {})
    let found = 0
    index.forEach('9', () => (found += 1))
    expect(found).toBe(20_000)
  },
)
