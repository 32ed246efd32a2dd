import { expect, test } from 'vitest'
import { type KvStateMachine, kvStateMachine } from '../src/index.ts'
import { ReadCache } from '../src/kv/read-cache.ts'
import type { DecodedPair } from '../src/kv/text-lookup.ts'
import { loop, metaAt, open, signal, SlowFiles } from './on-disk.ts'
import { applyCompact, applyDelete, applyPut } from './requests.ts'

function lookUp(machine: KvStateMachine, revision = machine.revision) {
  const store = machine.cooperative({ now: () => 0, schedule: queueMicrotask })
  return store.lookUpText({ keys: ['k'], revision }) as (DecodedPair | undefined)[] | null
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

test.each(['fulfilled', 'rejected'])(
  'only one lookup reads from a slow disk until that read is %s',
  async (status) => {
    const files = new SlowFiles()
    await using machine = await open(files, { eventLoop: loop, onFault() {} })
    for (let at = 0; at < 40; at++) applyPut(machine, `k${at}`, 'v'.repeat(60))
    await machine.persist(metaAt(1), { signal })
    applyPut(machine, 'recent', 'in memory')
    const store = machine.cooperative(loop)
    const get = (key: string) => store.lookUpText({ keys: [key], revision: machine.revision })
    await get('k0')
    const { delay } = files
    if (status === 'rejected') files.delay = () => Promise.reject(new Error('EIO'))
    const pending = get('k1')
    expect(get('k0')).toMatchObject([{ key: 'k0' }])
    expect(get('recent')).toMatchObject([{ value: 'in memory' }])
    expect(get('k2')).toBeNull()
    expect(await Promise.allSettled([pending])).toMatchObject([{ status }])
    files.delay = delay
    expect(await get('k2')).toMatchObject([{ key: 'k2' }])
  },
)
