import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { bootstrapFromState, type Storage } from '@coracle/raft-core'
import { ClassicLevel } from 'classic-level'
import { beforeEach, expect, test, vi } from 'vitest'
import type { Engine } from '../src/engine.ts'
import { levelStorage, type SharedLevelStorage, sharedLevelStorage } from '../src/index.ts'
import { sharedStorageOn } from '../src/internal.ts'
import { dataKeys, groupKey } from '../src/keys.ts'
import { MemoryDisk } from './memory-disk.ts'

/** The size from which a deletion forces a compaction. */
const LARGE_BYTES = 4 << 20

let location = ''
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'shared-storage-'))
  return () => rm(location, { recursive: true })
})

const open = (options = {}) => sharedLevelStorage({ location, fsync: false, ...options })
const openEngine = () =>
  new ClassicLevel<Uint8Array, Uint8Array>(location, { keyEncoding: 'view', valueEncoding: 'view' })

function append(storage: Storage, index: number, data: Uint8Array): Promise<void> | undefined {
  return storage.append({
    reset: null,
    entries: [{ index, term: 1, type: 'command', data }],
    hardState: null,
  })
}

async function write(
  disk: SharedLevelStorage,
  name: string,
  data: Uint8Array = Buffer.from(name),
): Promise<void> {
  await using storage = disk.group(name)
  await append(storage, (await storage.load()).lastIndex + 1, data)
}

async function read(disk: SharedLevelStorage, name: string): Promise<string[]> {
  await using storage = disk.group(name, { createIfMissing: false })
  const entries = await storage.entries(1, (await storage.load()).lastIndex + 1, {
    maxBytes: Infinity,
  })
  return entries.map(({ data }) => String(Buffer.from(data)))
}

/** Opens the shared storage on an engine that passes each write through `intercept`. */
async function openIntercepted(intercept: (write: () => Promise<void>) => Promise<void>) {
  const engine: Engine = openEngine()
  await engine.open()
  const createBatch = engine.batch.bind(engine)
  engine.batch = () => {
    const batch = createBatch()
    const commit = batch.write.bind(batch)
    return Object.assign(batch, { write: () => intercept(() => commit({ sync: false })) })
  }
  return sharedStorageOn(engine, new MemoryDisk().fileSystem)
}

test('groups with similar names keep their own data across a restart', async () => {
  const names = ['a', 'a\0', 'ab', '../a', 'ü'.repeat(127), '__proto__']
  {
    await using disk = open()
    await Promise.all(names.map((name) => write(disk, name)))
  }
  await using disk = open({ createIfMissing: false })
  await write(disk, 'new')
  expect(await disk.list()).toEqual([...names, 'new'])
  for (const name of names) expect(await read(disk, name)).toEqual([name])
})

test.each(['', 'ü'.repeat(128), '\ud800', 7])('the name %j is rejected', (name) => {
  expect(() => open().group(name as string)).toThrow(/name of a group/)
})

test('concurrent groups share a write, and an invalid batch fails only its own group', async () => {
  let writes = 0
  await using disk = await openIntercepted((commit) => (writes++, commit()))
  const storages = Array.from({ length: 50 }, (_, at) => disk.group(`${at}`))
  await Promise.all(storages.map((storage) => storage.load()))
  writes = 0
  const appends = storages.map(async (storage, at) =>
    append(storage, 1, at === 7 ? ('text' as never) : Uint8Array.of(at)),
  )
  const outcomes = await Promise.allSettled(appends)
  expect(outcomes.flatMap(({ status }, at) => (status === 'rejected' ? at : []))).toEqual([7])
  expect(writes).toBeLessThanOrEqual(2)
  await Promise.all(storages.map((storage) => storage.close()))
  expect(await read(disk, '8')).toEqual(['\x08'])
})

test('a group is opened and deleted only if it is not in use', async () => {
  await using disk = open()
  await using storage = disk.group('a')
  await storage.load()
  await expect(disk.group('a').load()).rejects.toMatchObject({ code: 'LOCKED' })
  await expect(disk.delete('a')).rejects.toMatchObject({ code: 'LOCKED' })
  await append(storage, 1, Uint8Array.of(1))
})

test('a group can be opened again only after its last write', async () => {
  await using disk = await openIntercepted((commit) => setTimeout(5).then(commit))
  const storage = disk.group('a')
  await storage.load()
  const appending = append(storage, 1, Buffer.from('last'))
  await storage.close()
  expect(await read(disk, 'a')).toEqual(['last'])
  await appending
})

test('concurrent deletions run one compaction at a time', async () => {
  const engine = openEngine()
  await engine.open()
  const compactRange = engine.compactRange.bind(engine)
  const compactions = { running: 0, most: 0 }
  engine.compactRange = async (start: Uint8Array, end: Uint8Array) => {
    compactions.most = Math.max(compactions.most, ++compactions.running)
    await compactRange(start, end)
    compactions.running -= 1
  }
  await using disk = sharedStorageOn(engine, new MemoryDisk().fileSystem)
  const names = ['a', 'b', 'c']
  for (const name of names) await write(disk, name, randomBytes(LARGE_BYTES))
  await Promise.all(names.map((name) => disk.delete(name)))
  expect(compactions.most).toBe(1)
})

test('deleting a small group removes its records without a forced compaction', async () => {
  const engine = openEngine()
  await engine.open()
  const compactRange = vi.spyOn(engine, 'compactRange')
  await using disk = sharedStorageOn(engine, new MemoryDisk().fileSystem)
  await write(disk, 'small', randomBytes(LARGE_BYTES / 2))
  await write(disk, 'neighbor', randomBytes(LARGE_BYTES))
  await disk.delete('small')
  expect(await engine.keys(dataKeys(0)).all()).toEqual([])
  expect(compactRange).not.toHaveBeenCalled()
})

test('listing the groups creates a directory that opens without createIfMissing', async () => {
  {
    await using disk = open()
    await disk.list()
  }
  await using disk = open({ createIfMissing: false })
  await write(disk, 'a')
  expect(await disk.list()).toEqual(['a'])
})

test('a missing group or directory is not created without createIfMissing', async () => {
  await expect(open({ createIfMissing: false }).list()).rejects.toMatchObject({ code: 'CORRUPT' })
  await using disk = open()
  await expect(read(disk, 'a')).rejects.toMatchObject({ code: 'STATE_MISSING' })
  expect(await disk.list()).toEqual([])
})

test('deleting a group frees its space, and its name never returns', async () => {
  {
    await using disk = open()
    await write(disk, 'kept')
    await write(disk, 'large', randomBytes(LARGE_BYTES))
    await Promise.all([disk.delete('large'), disk.delete('large'), disk.delete('never created')])
    const files = await Promise.all(
      (await readdir(location)).map((name) => stat(join(location, name))),
    )
    expect(files.reduce((sum, { size }) => sum + size, 0)).toBeLessThan(1 << 20)
  }
  await using disk = open()
  for (const name of ['large', 'never created'])
    await expect(disk.group(name).load()).rejects.toMatchObject({ code: 'REMOVED' })
  expect(await disk.list()).toEqual(['kept'])
  expect(await read(disk, 'kept')).toEqual(['kept'])
})

test.each([0, 1, 2])(
  'a deletion that is interrupted after %i writes is atomic',
  async (completed) => {
    let left = Infinity
    {
      await using disk = await openIntercepted((commit) =>
        left-- > 0 ? commit() : Promise.reject(new Error('crash')),
      )
      await write(disk, 'a')
      left = completed
      await expect(disk.delete('a')).rejects.toThrow('crash')
    }
    {
      await using disk = await openIntercepted((commit) => commit())
      expect(await disk.list()).toEqual(completed === 0 ? ['a'] : [])
      if (completed === 0) expect(await read(disk, 'a')).toEqual(['a'])
      await disk.delete('a')
    }
    await using engine = openEngine()
    expect(await engine.keys(dataKeys(0)).all()).toEqual([])
  },
)

test('a lost write is detected even if its group never writes again', async () => {
  let isLost = false
  {
    await using disk = await openIntercepted(async (commit) => (isLost ? undefined : commit()))
    await write(disk, 'idle')
    isLost = true
    await write(disk, 'idle')
    isLost = false
    await write(disk, 'busy')
  }
  await using disk = await openIntercepted((commit) => commit())
  await expect(disk.list()).rejects.toThrow('a write was lost')
})

test('a group that is missing from the list is corruption, not a new group', async () => {
  {
    await using disk = open()
    await write(disk, 'a')
  }
  {
    await using engine = openEngine()
    await engine.del(groupKey(0))
  }
  await expect(open().group('a').load()).rejects.toMatchObject({ code: 'CORRUPT' })
})

test('each kind of directory rejects the other', async () => {
  const [single, shared] = [join(location, 'single'), join(location, 'shared')]
  {
    await using storage = levelStorage({ location: single, fsync: false })
    await storage.load()
    await using disk = open({ location: shared })
    await disk.list()
  }
  await expect(open({ location: single }).list()).rejects.toThrow('open it with levelStorage')
  await expect(levelStorage({ location: shared }).load()).rejects.toThrow(
    'open it with sharedLevelStorage',
  )
})

test('a read error during a purge does not leave data to a later group of that name', async () => {
  const engine = openEngine()
  await engine.open()
  await using disk = sharedStorageOn(engine, new MemoryDisk().fileSystem)
  await write(disk, 'room')
  const keys = engine.keys.bind(engine)
  const failure = new Error('too many open files')
  let isFailing = true
  // The collector reads 500 keys at a time.
  const failing = (query: { limit?: number }) =>
    isFailing && query.limit === 500 ? { all: () => Promise.reject(failure) } : keys(query)
  Object.assign(engine, { keys: failing })
  await expect(disk.delete('room')).rejects.toThrow('too many open files')
  await expect(disk.catalog!.createGroup('room', '{}')).rejects.toThrow('too many open files')
  isFailing = false
  await disk.catalog!.createGroup('room', '{}')
  await write(disk, 'room', Buffer.from('later'))
  expect(await read(disk, 'room')).toEqual(['later'])
})

test('the catalog keeps its records across a restart, even for deleted groups', async () => {
  {
    await using disk = open()
    const catalog = disk.catalog!
    expect(await catalog.load()).toEqual({ record: null, groups: [] })
    await write(disk, 'without a host')
    await catalog.createGroup('live', 'first')
    await catalog.saveGroup('live', 'second')
    await catalog.createGroup('deleted', 'kept')
    await disk.delete('deleted')
    await catalog.saveGroup('never created', 'noted')
    await catalog.saveProcess('process')
  }
  await using disk = open()
  expect(await disk.catalog!.load()).toEqual({
    record: 'process',
    groups: [
      { name: 'without a host', hasStorage: true, record: null },
      { name: 'live', hasStorage: true, record: 'second' },
      { name: 'deleted', hasStorage: false, record: 'kept' },
      { name: 'never created', hasStorage: false, record: 'noted' },
    ],
  })
  expect(await disk.list()).toEqual(['without a host', 'live'])
})

test("the catalog's write count increases with writes of groups, and never decreases", async () => {
  let writes = 0
  {
    await using disk = open()
    const catalog = disk.catalog!
    await catalog.createGroup('a', '')
    const created = catalog.writes
    await write(disk, 'a')
    writes = catalog.writes
    expect(writes).toBeGreaterThan(created)
    await catalog.saveProcess('')
    expect(catalog.writes).toBe(writes)
  }
  await using disk = open()
  await disk.catalog!.load()
  expect(disk.catalog!.writes).toBeGreaterThanOrEqual(writes)
})

test('the catalog does not replace a live group', async () => {
  await using disk = open()
  await write(disk, 'a')
  await expect(disk.catalog!.createGroup('a', '')).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
  expect(await read(disk, 'a')).toEqual(['a'])
})

test.each([1, 2, Infinity])(
  'a reused name has none of the earlier records, if its deletion completed %d writes',
  async (completed) => {
    let left = Infinity
    {
      await using disk = await openIntercepted((commit) =>
        left-- > 0 ? commit() : Promise.reject(new Error('crash')),
      )
      for (const text of ['one', 'two']) await write(disk, 'a', Buffer.from(text))
      {
        await using storage = disk.group('a')
        await storage.load()
        const hardState = { term: 7, votedFor: 'x', commitIndex: 2 }
        await storage.append({ reset: null, entries: [], hardState })
      }
      left = completed
      await Promise.allSettled([disk.delete('a')])
    }
    {
      await using disk = await openIntercepted((commit) => commit())
      await disk.catalog!.createGroup('a', '')
      await write(disk, 'a', Buffer.from('new'))
    }
    await using disk = await openIntercepted((commit) => commit())
    expect(await read(disk, 'a')).toEqual(['new'])
    await using storage = disk.group('a')
    expect((await storage.load()).hardState).toEqual({ term: 0, votedFor: null, commitIndex: 0 })
  },
)

test('an interrupted import can be deleted and repeated, but a complete one cannot', async () => {
  async function importState(disk: SharedLevelStorage, failure?: Error): Promise<void> {
    async function* snapshot(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('state')
      if (failure !== undefined) throw failure
    }
    const stateMachine = { durableIndex: 0, apply: () => [], restore: async () => {}, snapshot }
    await using storage = disk.group('a')
    await bootstrapFromState(storage, { id: 'a', address: 'a', stateMachine })
  }
  {
    await using disk = open()
    await expect(importState(disk, new Error('unreadable'))).rejects.toThrow('unreadable')
    await disk.delete('a')
  }
  await using disk = open()
  expect((await disk.catalog!.load()).groups).toEqual([])
  await importState(disk)
  await disk.delete('a')
  await expect(importState(disk)).rejects.toMatchObject({ code: 'REMOVED' })
})
