import { expect, test } from 'vitest'
import { type DecodedPair, type KvStateMachine, kvStateMachine } from '../src/index.ts'
import { ReadCache } from '../src/kv/read-cache.ts'
import { applyCompact, applyDelete, applyPut } from './requests.ts'

function lookUp(machine: KvStateMachine, revision = machine.revision) {
  const store = machine.cooperative({ now: () => 0, schedule: queueMicrotask })
  return store.lookUpText!({ keys: ['k'], revision }) as (DecodedPair | undefined)[] | null
}

test('cached reads return correct results after writes, deletes and compaction', () => {
  const machine = kvStateMachine()
  applyPut(machine, 'k', 'old')
  lookUp(machine)
  expect(lookUp(machine)![0]).toBe(lookUp(machine)![0])
  applyPut(machine, 'k', 'new')
  applyDelete(machine, 'k')
  expect([2, 3, 4].map((revision) => lookUp(machine, revision)![0]?.value)).toEqual([
    'old',
    'new',
    undefined,
  ])
  applyCompact(machine, 4)
  expect(lookUp(machine, 2)).toBeNull()
})

test('installing a snapshot clears the read cache', async () => {
  const [machine, other] = [kvStateMachine(), kvStateMachine()]
  applyPut(machine, 'k', 'old')
  applyPut(other, 'k', 'new')
  expect(lookUp(machine)).toMatchObject([{ value: 'old' }])
  await machine.restore(other.snapshot())
  expect(lookUp(machine)).toMatchObject([{ value: 'new' }])
})

test('the read cache respects its size limit and does not evict a hot entry during a scan', () => {
  const cache = new ReadCache<number>(1_000)
  const refs = Array.from({ length: 10_000 }, (_, at) => at + 1)
  expect(cache.admits(500)).toBe(false)
  for (const ref of refs) {
    if (cache.admits(10)) cache.add(ref, ref, 10)
    cache.get(1)
  }
  const kept = refs.filter((ref) => cache.get(ref) !== undefined)
  expect([kept.length, kept[0]]).toEqual([100, 1])
  expect(kept[1]).toBeGreaterThan(5_000)
})
