/** Tests what a start does about the groups that it does not open. */
import { expect, test, vi } from 'vitest'
import { dataKeys, entryKey, type KeyRange } from '../src/keys.ts'
import { entries, MemoryDisk, writeSnapshot } from './memory-disk.ts'

/** Stores groups with a compacted log, and deletes the first third of them. */
async function storeGroups(count: number): Promise<MemoryDisk> {
  const disk = new MemoryDisk()
  await using shared = disk.shared()
  for (let group = 0; group < count; group++) {
    await using storage = shared.group(`${group}`)
    await storage.load()
    await storage.append(entries(1, 2))
    await writeSnapshot(storage, 1)
    await storage.compact({ index: 1, term: 1 })
  }
  for (let group = 0; group < count / 3; group++) await shared.delete(`${group}`)
  disk.compactions.length = 0
  return disk
}

const contains = ({ gte, lt }: KeyRange, key: Uint8Array): boolean =>
  Buffer.compare(gte, key) <= 0 && Buffer.compare(key, lt) < 0

test('a start and a measurement need no more calls for ten times as many small groups', async () => {
  async function countCalls(groups: number): Promise<number> {
    const disk = await storeGroups(groups)
    const measure = vi.fn<() => Promise<number>>(async () => 1_000)
    disk.engine.approximateSize = measure
    await using shared = disk.shared()
    const calls = await disk.callsOf(() =>
      shared.list().then(() => shared.catalog?.bytesOnDisk?.()),
    )
    // A scan reads many groups per call, except on this disk.
    return calls.filter((call) => call !== 'next').length + measure.mock.calls.length
  }
  expect(await countCalls(90)).toBe(await countCalls(9))
})

test.each([0, 7, 10, 29])('a start frees the space of the large group %d of 30', async (group) => {
  const disk = await storeGroups(30)
  const key = Buffer.concat([dataKeys(group).gte, entryKey(1)])
  disk.engine.approximateSize = async (gte, lt) =>
    contains({ gte, lt }, key) && disk.compactions.length === 0 ? 100 << 20 : 0
  await using shared = disk.shared()
  await disk.callsOf(() => shared.list())
  expect(disk.compactions.map((range) => contains(range, key))).toEqual([true])
})
