/** Tests reads over ranges that contain mostly tombstones, as in a queue workload. */
import { afterEach, expect, test, vi } from 'vitest'
import { Page } from '../src/engine/index/page.ts'
import { type KvStateMachine, kvStateMachine } from '../src/index.ts'
import { fetched, loop } from './on-disk.ts'
import { applyCompact, applyDelete, applyPut, applyTxn, op, range, read } from './requests.ts'

const KEYS = 6_000
const keyAt = (at: number): string => `k${1_000 + at}`

function filled(): KvStateMachine {
  const machine = kvStateMachine({ eventLoop: loop })
  for (let at = 0; at < KEYS; at++) applyPut(machine, keyAt(at))
  return machine
}

afterEach(() => {
  vi.restoreAllMocks()
})

test('a keys-only scan across many tombstones is isolated from concurrent writes', async () => {
  const machine = filled()
  for (let at = 0; at < KEYS; at += 100) applyDelete(machine, keyAt(at + 1), keyAt(at + 100))
  const request = range('k', 'l', { keysOnly: true })
  const expected = machine.range(request)
  const listing = machine.cooperative(loop).range(request)
  expect(listing).toBeInstanceOf(Promise)
  applyDelete(machine, keyAt(KEYS - 100))
  applyPut(machine, keyAt(KEYS - 1))
  expect(await fetched(await listing)).toEqual(expected)
})

test.each([
  { limit: 1 },
  { limit: 1, revision: KEYS + 2 },
  { keysOnly: true },
  { keysOnly: true, limit: 1 },
])('a read with options %o skips index pages that contain only tombstones', (options) => {
  const machine = filled()
  applyDelete(machine, 'k', keyAt(KEYS - 1))
  applyPut(machine, 'later')
  const visits = vi.spyOn(Page.prototype, 'ref')
  expect(read(machine, 'k', 'l', options).kvs).toMatchObject([{ createRevision: KEYS + 1 }])
  expect(visits.mock.calls.length).toBeLessThan(KEYS / 5)
  expect(read(machine, 'k', 'l', { revision: KEYS + 1 }).kvs).toHaveLength(KEYS)
})

test('a compaction frees the same space at any pace, even if its deleted keys are far apart', () => {
  const sizes = [12, 10_000].map((sweepAtOnce) => {
    const machine = kvStateMachine({ sweepAtOnce })
    for (let at = 0; at < 2_000; at++) applyPut(machine, keyAt(at))
    applyTxn(machine, { success: Array.from({ length: 10 }, (_, at) => op.del(keyAt(at * 200))) })
    // The first compaction keeps the tombstones of its own revision, and the second removes them.
    for (const key of ['a', 'b']) {
      applyCompact(machine, machine.revision)
      while (machine.tidySome());
      applyPut(machine, key)
    }
    return machine.sizeInUse
  })
  expect(sizes[0]).toBe(sizes[1])
})
