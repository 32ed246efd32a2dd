/** Tests a shared directory whose operations fail, overlap or are interrupted. */
import { INCOMPLETE_COPY } from '@coracle/raft-core/internal'
import { beforeEach, describe, expect, test } from 'vitest'
import type { SharedLevelStorage } from '../src/index.ts'
import { chunkKey, dataKeys, entryKey, entryKeys, HARD_STATE_KEY } from '../src/keys.ts'
import { SharedDirectory } from '../src/shared/directory.ts'
import { GroupCommit } from '../src/shared/group-commit.ts'
import { prefixed } from '../src/shared/group-keyspace.ts'
import { WriteSequence } from '../src/write-sequence.ts'
import { entries, idle, isPending, MemoryDisk, writeSnapshot } from './memory-disk.ts'

const IO_FAILED = { code: 'IO_FAILED' }
const STOPPED = { code: 'STOPPED' }
const REMOVED = { code: 'REMOVED' }

let disk: MemoryDisk
let shared: SharedLevelStorage
beforeEach(() => {
  disk = new MemoryDisk()
  shared = disk.shared()
})

async function load(name: string) {
  const storage = shared.group(name)
  await storage.load()
  return storage
}

/** Creates a group with one entry and a snapshot, which has a file if it exceeds 16 bytes. */
async function create(name: string, { commitIndex = 0, snapshotBytes = 1 } = {}): Promise<void> {
  await using storage = await load(name)
  await storage.append({ ...entries(1, 2), hardState: { term: 1, votedFor: null, commitIndex } })
  await writeSnapshot(storage, snapshotBytes)
}

/** Deletes the group, but leaves its records. */
async function interruptDeletion(name: string): Promise<void> {
  disk.failNext('scan d')
  await expect(shared.delete(name)).rejects.toMatchObject(IO_FAILED)
}

const recordsOf = (group: number) => disk.table.rows(dataKeys(group))
const keyOf = (group: number, key: Uint8Array) => prefixed(dataKeys(group).gte, key)

describe('opening and closing', () => {
  test('concurrent calls open the directory once, and a failed attempt is retried', async () => {
    disk.failNext('open')
    const outcomes = await Promise.allSettled([shared.list(), shared.list()])
    expect(outcomes.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
    expect(await Promise.all([shared.list(), shared.list()])).toEqual([[], []])
    expect(disk.calls.filter((call) => call === 'open')).toHaveLength(2)
  })

  test('a directory that was closed before its first use is never opened', async () => {
    await shared.close()
    await expect(shared.list()).rejects.toMatchObject(STOPPED)
    expect([disk.calls, shared.catalog!.writes]).toEqual([[], 0])
  })

  test('closing while the directory is opened closes it once, and rejects the waiting call', async () => {
    const resume = disk.pauseNext('open')
    const listing = shared.list()
    const closing = Promise.all([shared.close(), shared.close()])
    resume()
    await expect(listing).rejects.toMatchObject(STOPPED)
    await closing
    expect(disk.calls.filter((call) => call === 'close')).toHaveLength(1)
  })

  test('close succeeds although opening fails', async () => {
    disk.failNext('get')
    const outcomes = await Promise.allSettled([shared.list(), shared.close()])
    expect(outcomes).toMatchObject([{ reason: IO_FAILED }, { status: 'fulfilled' }])
    expect(disk.calls.at(-1)).toBe('close')
  })

  test('close waits for a write in flight, and rejects later ones', async () => {
    const [a, b] = [await load('a'), await load('b')]
    const resume = disk.pauseNext('write')
    const appending = a.append(entries(1, 2))
    expect(await isPending(shared.close())).toBe(true)
    await expect(b.append(entries(1, 2))).rejects.toMatchObject(STOPPED)
    expect(await disk.callsOf(resume)).toEqual(['close'])
    await appending
  })

  test('opening writes nothing, and does not read groups that have no files', async () => {
    await create('a')
    const calls = await disk.callsOf(() => disk.shared().list())
    expect(calls).not.toContain('scan d')
    expect(calls).not.toContain('write')
  })

  test("opening fails if a group's file cannot be inspected", async () => {
    await create('a', { snapshotBytes: 100 })
    disk.failNext('size')
    await expect(disk.shared().list()).rejects.toMatchObject(IO_FAILED)
    expect(disk.fileNames).toEqual(['snapshot-0-1.data'])
  })

  test('opening deletes orphaned files whose numbers have several digits', async () => {
    for (let group = 0; group <= 10; group++) await load(`${group}`)
    disk.files.set('snapshot-10-12.data', Buffer.of())
    await disk.shared().list()
    expect(disk.fileNames).toEqual([])
  })

  test("opening leaves no garbage collection running in a group's keys", async () => {
    await create('a', { snapshotBytes: 100 })
    await writeSnapshot(await load('a'), 100)
    disk.table.set(keyOf(0, chunkKey(1, 0)), Uint8Array.of(0))
    const resume = disk.pauseNext('write')
    const listing = disk.shared().list()
    expect(await isPending(listing)).toBe(true)
    resume()
    expect(await listing).toEqual(['a'])
  })

  test('defragment compacts all keys', async () => {
    await create('a')
    await shared.defragment()
    expect(disk.compactions.map((range) => disk.table.rows(range))).toEqual([disk.table.rows()])
  })
})

describe('a group', () => {
  test('is not loaded if its creation cannot be written', async () => {
    await shared.list()
    disk.failNext('write')
    await expect(load('a')).rejects.toMatchObject(IO_FAILED)
  })

  test('that is in use is reported with the directory', async () => {
    await load('a')
    const locked = { code: 'LOCKED', location: 'memory' }
    await expect(load('a')).rejects.toMatchObject(locked)
    await expect(shared.delete('a')).rejects.toMatchObject(locked)
  })

  test('is named in corruption errors', async () => {
    await create('a')
    await create('b')
    const storage = await load('b')
    const read = () => storage.entries(1, 2, { maxBytes: 0 })
    disk.table.set(keyOf(1, entryKey(1)), disk.table.get(keyOf(0, entryKey(1))))
    await expect(read()).rejects.toThrow('the record d/1/e/1 cannot be read')
    disk.table.set(keyOf(1, entryKey(1)), undefined)
    await expect(read()).rejects.toMatchObject({
      code: 'CORRUPT',
      message: expect.stringContaining('in the group "b", entry 1 is missing'),
    })
  })

  test('deletes a replaced file at its next run, if it was still being read', async () => {
    await create('a', { snapshotBytes: 100 })
    const storage = await load('a')
    await storage.readSnapshot()
    await writeSnapshot(storage, 100)
    await storage.close()
    await (await load('a')).close()
    expect(disk.fileNames).toEqual(['snapshot-0-2.data'])
    expect(await disk.callsOf(() => load('a'))).not.toContain('remove')
  })

  test('whose garbage collection fails does not stop other groups', async () => {
    await create('a')
    const [a, b] = [await load('a'), await load('b')]
    await idle()
    disk.failNext('scan d')
    await a.compact({ index: 1, term: 1 })
    await idle()
    await expect(a.append(entries(2, 3))).rejects.toMatchObject(IO_FAILED)
    await b.append(entries(1, 2))
  })

  test('measures and compacts only its own keys, and changes nothing after it is closed', async () => {
    await create('a')
    const directory = await SharedDirectory.open(await disk.openDatabase())
    const [a, b] = [await directory.openGroup('a', false), await directory.openGroup('b', true)]
    expect([await a.hasBytes(entryKeys(0), 1), await b.hasBytes(entryKeys(0), 1)]).toEqual([
      true,
      false,
    ])
    await a.rewrite(entryKeys(0))
    expect(disk.table.rows(disk.compactions[0])).toHaveLength(1)
    await a.close()
    await expect(a.write(() => {})).rejects.toMatchObject(STOPPED)
    expect(await disk.callsOf(() => a.files.remove(1))).toEqual([])
  })
})

describe('deletion', () => {
  test('blocks the name immediately, but removes nothing until it is durable', async () => {
    await create('a', { snapshotBytes: 100 })
    await create('b')
    const before = [recordsOf(0), disk.fileNames]
    await idle()
    // The removal of b's records starts while the deletion of a is still being prepared.
    const resume = disk.pauseNext('get')
    const deleting = Promise.all([shared.delete('a'), shared.delete('b')])
    await expect(load('a')).rejects.toMatchObject(REMOVED)
    await idle()
    expect([recordsOf(0), disk.fileNames]).toEqual(before)
    resume()
    await deleting
    expect([recordsOf(0), recordsOf(1), disk.fileNames]).toEqual([[], [], []])
  })

  test('does not change the neighboring groups', async () => {
    for (const name of ['a', 'b', 'c']) await create(name, { snapshotBytes: 100 })
    const { length } = disk.table.rows()
    const neighbors = [recordsOf(0), recordsOf(2)]
    await shared.delete('b')
    expect([recordsOf(0), recordsOf(2)]).toEqual(neighbors)
    expect(disk.table.rows().length).toBeLessThan(length)
    expect(disk.fileNames).toEqual(['snapshot-0-1.data', 'snapshot-2-1.data'])
  })

  test('of a name that was never used stores no data, and is not repeated', async () => {
    await shared.delete('a')
    expect(recordsOf(0)).toEqual([])
    expect(await disk.callsOf(() => shared.delete('a'))).toEqual([])
    expect((await shared.catalog!.load()).groups).toEqual([
      { name: 'a', hasStorage: false, record: null },
    ])
  })

  test('of a group with a corrupt hard state is permanent', async () => {
    await create('a', { commitIndex: INCOMPLETE_COPY })
    disk.table.set(keyOf(0, HARD_STATE_KEY), Uint8Array.of(0))
    await shared.delete('a')
    await expect(load('a')).rejects.toMatchObject(REMOVED)
  })

  test('forces a compaction of a group with 4 MiB of records', async () => {
    await create('a')
    disk.table.set(keyOf(0, entryKey(2)), new Uint8Array(4 << 20))
    await shared.delete('a')
    expect(disk.compactions.at(-1)).toEqual(dataKeys(0))
  })

  test.each([
    ['next', ['next', 'next', 'next', 'close']],
    ['scan d', ['close']],
  ])(
    'stops if the directory is closed during "%s", and resumes at the next start',
    async (step, rest) => {
      await create('a')
      await idle()
      const resume = disk.pauseNext(step)
      const deleting = shared.delete('a')
      await idle()
      expect(await isPending(shared.close())).toBe(true)
      expect(await disk.callsOf(resume)).toEqual(rest)
      await deleting
      expect(recordsOf(0)).not.toEqual([])
      await disk.callsOf(() => disk.shared().list())
      expect(recordsOf(0)).toEqual([])
    },
  )

  test('that fails again at the next start fails all later writes', async () => {
    await create('a')
    await interruptDeletion('a')
    disk.failNext('scan d')
    shared = disk.shared()
    await disk.callsOf(() => shared.list())
    await expect(load('b')).rejects.toMatchObject(IO_FAILED)
  })

  test('that cannot read the group has no effect', async () => {
    await create('a')
    disk.failNext('get')
    await expect(shared.delete('a')).rejects.toMatchObject(IO_FAILED)
    expect(await shared.group('a').load()).toMatchObject({ lastIndex: 1 })
  })

  test('that was interrupted keeps the name blocked, and is completed by a retry', async () => {
    await create('a')
    await interruptDeletion('a')
    await expect(shared.group('a', { createIfMissing: false }).load()).rejects.toMatchObject(
      REMOVED,
    )
    await shared.delete('a')
    expect(recordsOf(0)).toEqual([])
  })
})

describe.each([
  ['complete', (name: string) => shared.delete(name)],
  ['interrupted', interruptDeletion],
])('after the %s deletion of an unfinished import', (_, remove) => {
  beforeEach(async () => {
    await create('a', { commitIndex: INCOMPLETE_COPY })
    await remove('a')
  })

  test('the group is missing', async () => {
    const loading = shared.group('a', { createIfMissing: false }).load()
    await expect(loading).rejects.toMatchObject({ code: 'STATE_MISSING' })
    expect((await shared.catalog!.load()).groups).toEqual([])
  })

  test('a new group of that name has none of its records', async () => {
    expect(await shared.group('a').load()).toMatchObject({ lastIndex: 0, snapshot: null })
    expect(recordsOf(0)).toHaveLength(1)
  })

  test("the catalog still returns the host's record", async () => {
    await shared.catalog!.saveGroup('a', 'noted')
    expect((await shared.catalog!.load()).groups).toEqual([
      { name: 'a', hasStorage: false, record: 'noted' },
    ])
  })
})

describe('the catalog', () => {
  test('reports the original error if a failed creation is retried', async () => {
    await shared.list()
    disk.failNext('write')
    await expect(shared.catalog!.createGroup('a', '')).rejects.toMatchObject(IO_FAILED)
    await expect(shared.catalog!.createGroup('a', '')).rejects.toMatchObject(IO_FAILED)
  })

  test('does not create a group on records that closing has left', async () => {
    await create('a')
    await interruptDeletion('a')
    const resume = disk.pauseNext('scan d')
    const creating = shared.catalog!.createGroup('a', '')
    await idle()
    const closing = shared.close()
    await idle()
    resume()
    await expect(creating).rejects.toMatchObject(STOPPED)
    await closing
    expect(await disk.shared().list()).toEqual([])
  })

  test('reuses a purged name without waiting for the deletion of another group', async () => {
    await create('a')
    await shared.delete('b')
    disk.pauseNext('scan d')
    expect(await isPending(shared.delete('a'))).toBe(true)
    expect(await isPending(shared.delete('b'))).toBe(false)
    expect(await isPending(shared.catalog!.createGroup('b', ''))).toBe(false)
    expect(await shared.list()).toEqual(['b'])
  })
})

describe('group commit', () => {
  const MIB = 1 << 20
  let commits: GroupCommit
  let writes: WriteSequence
  beforeEach(async () => {
    writes = await WriteSequence.open(await disk.openDatabase())
    commits = new GroupCommit(writes)
  })

  test.each([
    [
      [2 * MIB, 2 * MIB - 1, MIB, MIB],
      [1, 1, 1, 2],
    ],
    [
      [2 * MIB, 2 * MIB, MIB],
      [1, 1, 2],
    ],
    [
      [4 * MIB, 4 * MIB, (32 << 10) + 1, 32 << 10],
      [1, 2, 3, 1],
    ],
    [
      [4 * MIB - 1, 32 << 10, MIB],
      [1, 1, 1],
    ],
  ])('writes of %j bytes are in the commits %j', async (sizes, expected) => {
    const numbers: number[] = []
    await Promise.all(
      sizes.map((bytes, at) => commits.write(bytes, () => (numbers[at] = writes.number + 1))),
    )
    expect(numbers).toEqual(expected)
  })

  test("a small append overtakes another group's large one if the commit is full", async () => {
    const storages = [await load('a'), await load('b'), await load('c')]
    const completed: number[] = []
    await Promise.all(
      [4 * MIB, 100_000, 1].map(async (bytes, at) => {
        await storages[at]!.append(entries(1, 2, { bytes }))
        completed.push(at)
      }),
    )
    expect(completed).toEqual([0, 2, 1])
  })

  test('a failed commit rejects its own writes, the waiting ones and all later ones', async () => {
    disk.failNext('write')
    const write = (bytes: number) => commits.write(bytes, () => {})
    const outcomes = await Promise.allSettled([write(1), write(4 * MIB), write(MIB), write(MIB)])
    expect(outcomes).toMatchObject(Array.from({ length: 4 }, () => ({ reason: IO_FAILED })))
    await expect(write(1)).rejects.toMatchObject(IO_FAILED)
  })

  test('a write that cannot be encoded fails alone', async () => {
    const reason = new RangeError('too long')
    const invalid = (): void => {
      throw reason
    }
    const fills = [() => {}, invalid, () => {}]
    expect(await Promise.allSettled(fills.map((fill) => commits.write(0, fill)))).toMatchObject([
      { status: 'fulfilled' },
      { reason },
      { status: 'fulfilled' },
    ])
  })

  test('a commit is counted if any of its writes is', async () => {
    await Promise.all([commits.write(0, () => {}, false), commits.write(0, () => {})])
    await commits.write(0, () => {}, false)
    expect([commits.lastCounted, writes.number]).toEqual([1, 2])
  })
})
