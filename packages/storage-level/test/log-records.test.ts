/** Tests how the log is stored, read and garbage-collected. */
import { type AppendBatch, RaftError, StorageError } from '@coracle/raft-core'
import { ENTRY_OVERHEAD_BYTES } from '@coracle/raft-core/internal'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { GarbageCollector } from '../src/garbage-collector.ts'
import { entryKey, entryKeys, MEMBERSHIPS_KEY, TERM_RUNS_KEY } from '../src/keys.ts'
import type { LevelStorage } from '../src/level-storage.ts'
import { entries, idle, isPending, MemoryDisk } from './memory-disk.ts'

const ALL = { maxBytes: Infinity }

let disk: MemoryDisk
let storage: LevelStorage
beforeEach(async () => {
  disk = new MemoryDisk()
  storage = await disk.load()
})

/** The last index of each entry record. */
const records = (): number[] => disk.table.numbers(entryKeys(0))

/** Appends the entries from 1 to `last`, each in its own record. */
async function appendSingly(last: number): Promise<void> {
  for (let index = 1; index <= last; index++) await storage.append(entries(index, index + 1))
}

function membership(index: number, term: number): AppendBatch {
  const entry = { index, term, type: 'membership', data: Uint8Array.of(index) } as const
  return { reset: null, entries: [entry], hardState: null }
}

describe('appending', () => {
  const HALF = (32 << 10) - ENTRY_OVERHEAD_BYTES

  test.each([
    [HALF, [2, 4, 5]],
    [HALF + 1, [1, 2, 3, 4, 5]],
    [3 * HALF, [1, 2, 3, 4, 5]],
  ])('entries of %i bytes share records of up to 64 KiB', async (bytes, expected) => {
    await storage.append(entries(1, 6, { bytes }))
    expect(records()).toEqual(expected)
    expect(await storage.entries(1, 6, ALL)).toHaveLength(5)
  })

  test('an append at the end of the log is one write, without reads', async () => {
    await storage.append(entries(1, 3))
    expect(await disk.callsOf(() => storage.append(entries(3, 5)))).toEqual(['write'])
    expect(await disk.callsOf(() => storage.append(entries(5, 5)))).toEqual(['write'])
  })

  test('the term runs and memberships are written only if they change', async () => {
    const metadata = () => [TERM_RUNS_KEY, MEMBERSHIPS_KEY].map((key) => disk.table.get(key))
    await storage.append(membership(1, 1))
    const before = metadata()
    await storage.append(entries(2, 4))
    expect(metadata()).toEqual(before)
  })

  test.each([
    ['another term at the same index', membership(3, 3)],
    ['the same term at an earlier index', membership(2, 2)],
  ])('a restart finds the last entry replaced by %s', async (_, batch) => {
    for (const earlier of [membership(1, 1), entries(2, 3), membership(3, 2)])
      await storage.append(earlier)
    await storage.append(batch)
    const { index, term } = batch.entries[0]!
    expect(await disk.stored()).toMatchObject({
      termRuns: [
        { from: 1, term: 1 },
        { from: index, term },
      ],
      memberships: [{ index: 1 }, { index, term }],
    })
  })

  test('replacing only the last entry keeps the others in its record', async () => {
    await storage.append(entries(1, 4))
    await storage.append(entries(3, 4, { term: 2 }))
    expect(await storage.entries(1, 4, ALL)).toMatchObject([{ term: 1 }, { term: 1 }, { term: 2 }])
  })

  test('a reset without entries deletes the records before and after its index', async () => {
    await appendSingly(6)
    await storage.append({ ...entries(1, 1), reset: { index: 4, term: 2 } })
    await idle()
    expect(records()).toEqual([])
  })

  test('a truncation does not write compacted entries again', async () => {
    await storage.append(entries(1, 11))
    await storage.compact({ index: 5, term: 1 })
    await idle()
    await storage.append(entries(6, 7, { term: 2 }))
    expect(records()).toEqual([6])
  })

  test.each([3, 7])(
    'a reset to %i does not wait for the collection of entries up to 3',
    async (index) => {
      await appendSingly(5)
      disk.pauseNext('scan e')
      await storage.compact({ index: 3, term: 1 })
      const reset = storage.append({ ...entries(1, 1), reset: { index, term: 2 } })
      expect(await isPending(reset)).toBe(false)
      await reset
    },
  )
})

describe('reading', () => {
  test.each([2, 4])('names entry %i if its record is missing', async (index) => {
    await appendSingly(4)
    disk.table.set(entryKey(index), undefined)
    await expect(storage.entries(1, 5, ALL)).rejects.toThrow(`entry ${index} is missing`)
    await expect(storage.entries(2, 5, ALL)).rejects.toThrow(`entry ${index} is missing`)
  })

  test('rejects an overlapping record even if its entries have the right term', async () => {
    await storage.append(entries(1, 6))
    const stale = disk.table.get(entryKey(5))
    await storage.append(entries(4, 8))
    disk.table.set(entryKey(5), stale)
    for (const from of [1, 3])
      await expect(storage.entries(from, 8, ALL)).rejects.toThrow('entry 1 is outdated')
  })

  test('rejects a record whose entries have an earlier term', async () => {
    await storage.append(entries(1, 3))
    const stale = disk.table.get(entryKey(2))
    await storage.append(entries(1, 3, { term: 2 }))
    disk.table.set(entryKey(2), stale)
    await expect(storage.entries(1, 3, ALL)).rejects.toThrow('entry 1 is outdated')
  })

  test('stops at the end of the range or at the size limit, and closes its iterator', async () => {
    await appendSingly(6)
    disk.table.set(entryKey(5), Uint8Array.of(0))
    expect(await storage.entries(1, 3, ALL)).toHaveLength(2)
    expect(await storage.entries(1, 7, { maxBytes: 2 })).toHaveLength(2)
    await expect(storage.entries(1, 7, ALL)).rejects.toThrow('the record e/5 cannot be read')
    expect(disk.handles.size).toBe(0)
  })

  test.each([
    [0, 16 << 10],
    [100_000, 100_000],
    [Infinity, 1 << 20],
  ])('with a limit of %d bytes, reads %i bytes ahead', async (maxBytes, highWaterMarkBytes) => {
    await appendSingly(1)
    const iterator = vi.spyOn(disk.engine, 'iterator')
    await storage.entries(1, 2, { maxBytes })
    expect(iterator.mock.calls).toMatchObject([[{ highWaterMarkBytes }]])
  })

  test('retries if it sees a truncation that is not yet acknowledged', async () => {
    await storage.append(entries(1, 3))
    const resume = disk.pauseNextAcknowledgment()
    const appending = storage.append(entries(1, 3, { term: 2 }))
    await idle()
    const reading = storage.entries(1, 3, ALL)
    expect(await isPending(reading)).toBe(true)
    resume()
    expect(await reading).toMatchObject([{ term: 2 }, { term: 2 }])
    await appending
  })

  test('reports an I/O error without a retry', async () => {
    await appendSingly(1)
    const cause = new Error('input/output error')
    disk.failNext('next', cause)
    await expect(storage.entries(1, 2, ALL)).rejects.toMatchObject({ code: 'IO_FAILED', cause })
    await storage.append(entries(2, 3))
  })

  test('reports corruption that the engine detects as CORRUPT', async () => {
    const cause = Object.assign(new Error('bad block'), { code: 'LEVEL_CORRUPTION' })
    disk.failNext('get', cause)
    await expect(disk.stored()).rejects.toMatchObject({ code: 'CORRUPT', cause })
  })

  test.each([
    new RaftError('STOPPED', 'stopped'),
    new StorageError('LOCKED', 'is locked', { location: 'memory' }),
  ])('does not wrap a $name', async (error) => {
    disk.failNext('get', error)
    await expect(disk.stored()).rejects.toBe(error)
  })

  test('a size estimate counts keys and values, and closes its iterator', async () => {
    for (const index of [1, 2, 3]) disk.table.set(entryKey(index), new Uint8Array(91))
    const database = await disk.openDatabase()
    expect(await database.hasBytes(entryKeys(0), 300)).toBe(true)
    expect(await database.hasBytes(entryKeys(0), 301)).toBe(false)
    expect(disk.handles.size).toBe(0)
  })
})

describe('garbage collection', () => {
  /** Stores records that only the collector reads, and returns a collector for them. */
  async function collectorOf(count: number): Promise<GarbageCollector> {
    for (let index = 1; index <= count; index++) disk.table.set(entryKey(index), Uint8Array.of(0))
    return new GarbageCollector(await disk.openDatabase())
  }

  test('compaction and reset delete exactly the discarded entries', async () => {
    await appendSingly(6)
    await storage.compact({ index: 2, term: 1 })
    await idle()
    expect(records()).toEqual([3, 4, 5, 6])
    await storage.append({ ...entries(5, 6, { term: 2 }), reset: { index: 4, term: 2 } })
    await idle()
    expect(records()).toEqual([5])
  })

  test.each([1, 2])('compacting up to %i again writes nothing', async (index) => {
    await appendSingly(3)
    await storage.compact({ index: 2, term: 1 })
    expect(await disk.callsOf(() => storage.compact({ index, term: 1 }))).toEqual([])
  })

  test('a restart deletes exactly the compacted entries that a crash has left', async () => {
    await appendSingly(4)
    disk.pauseNext('scan e')
    await storage.compact({ index: 2, term: 1 })
    await disk.load()
    await idle()
    expect(records()).toEqual([3, 4])
  })

  test('load does not scan for garbage if nothing was compacted', async () => {
    await appendSingly(2)
    const calls = await disk.callsOf(() => disk.load())
    expect(calls.filter((call) => call.startsWith('scan'))).toEqual(['scan b', 'scan c'])
  })

  test('an error in the background fails all later writes', async () => {
    await appendSingly(2)
    disk.failNext('scan e')
    await storage.compact({ index: 1, term: 1 })
    await idle()
    await expect(storage.append(entries(3, 4))).rejects.toMatchObject({ code: 'IO_FAILED' })
  })

  test('close waits for the current batch before it closes the engine', async () => {
    await appendSingly(2)
    const resume = disk.pauseNext('scan e')
    await storage.compact({ index: 1, term: 1 })
    expect(await isPending(storage.close())).toBe(true)
    expect(await disk.callsOf(resume)).toEqual(['write', 'close'])
  })

  test('defragment waits for the collector, and then compacts all keys', async () => {
    await appendSingly(2)
    const resume = disk.pauseNext('scan e')
    await storage.compact({ index: 1, term: 1 })
    expect(await isPending(storage.defragment())).toBe(true)
    await disk.callsOf(resume)
    expect(disk.compactions.map((range) => disk.table.rows(range))).toEqual([disk.table.rows()])
  })

  test('deletes 500 records at a time, and stops between batches', async () => {
    const collector = await collectorOf(502)
    collector.add(entryKeys(0))
    await collector.stop()
    expect(records()).toEqual([501, 502])
  })

  test('deletes a range that needs several batches', async () => {
    const collector = await collectorOf(503)
    collector.add(entryKeys(2, 503))
    await collector.done()
    expect(records()).toEqual([1, 503])
  })

  test('reclaiming space flushes the memtable, deletes the ranges, and compacts them', async () => {
    const collector = await collectorOf(4)
    const ranges = [entryKeys(1, 2), entryKeys(3, 4)]
    const calls = await disk.callsOf(() => collector.reclaim(ranges))
    expect(calls.filter((call) => call !== 'scan e').join()).toBe(
      'compact,write,write,compact,compact',
    )
    expect(disk.compactions).toEqual([entryKeys(1, 1), ...ranges])
    expect(records()).toEqual([2, 4])
  })

  test('a stopped collector starts no further compaction', async () => {
    const collector = await collectorOf(1)
    const resume = disk.pauseNext('compact')
    const reclaiming = collector.reclaim([entryKeys(0)])
    await collector.stop()
    expect(await disk.callsOf(resume)).toEqual([])
    await reclaiming
  })
})
