/** Checks descending index scans against ascending scans. */
import * as fc from 'fast-check'
import { scaled } from '@coracle/tooling-vitest/long'
import { expect, test } from 'vitest'
import { kvStateMachine } from '../src/index.ts'
import { applyDelete, applyPut, pairs, read } from './requests.ts'

/** This many keys require several scan batches and a B+tree with three levels. */
const KEYS = 5_000
const keyAt = (at: number): string => `k${10_000 + at}${'.'.repeat(60)}`

test('a descending read returns the same keys as an ascending read, in reverse order', () => {
  const machine = kvStateMachine()
  const place = fc.nat(KEYS)
  for (let at = 0; at < KEYS; at++) applyPut(machine, keyAt((at * 7) % KEYS), `${at}`)
  for (const [at, length] of fc.sample(fc.tuple(place, fc.nat(200)), {
    seed: 1,
    numRuns: scaled(10, 30),
  })) {
    applyDelete(machine, keyAt(at), keyAt(at + length))
    applyPut(machine, keyAt(at + (length >> 1)), 'again')
  }
  const { revision: latest } = read(machine, 'k')
  const request = fc.record({
    key: fc.oneof(fc.constant('k'), place.map(keyAt)),
    end: fc.oneof(fc.constantFrom('\0', 'l', ''), place.map(keyAt)),
    limit: fc.constantFrom(0, 1, 50, 1_999, 2_000, 2_001),
    revision: fc.oneof(fc.nat(latest), fc.integer({ min: KEYS, max: latest }), fc.constant(0)),
    keysOnly: fc.boolean(),
    minModRevision: fc.constantFrom(0, 0, 0, KEYS / 2),
  })
  const check = fc.property(request, ({ key, end, limit, ...options }) => {
    const all = read(machine, key, end, options)
    const last = read(machine, key, end, { ...options, limit, sortOrder: 'descend' })
    const expected = pairs(all).reverse()
    expect(pairs(last).join()).toBe(expected.slice(0, limit || Infinity).join())
    expect([last.count, last.more]).toEqual([all.count, limit > 0 && expected.length > limit])
  })
  fc.assert(check, { seed: 1, numRuns: scaled(20, 60) })
})
