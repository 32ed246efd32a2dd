import { randomBytes } from 'node:crypto'
import {
  copyFile,
  mkdtemp,
  open,
  readdir,
  rename,
  rm,
  statfs,
  truncate,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { bootstrapMembership, type Storage } from '@coracle/raft-core'
import { readSnapshotMeta } from '@coracle/raft-core/internal'
import { collectGarbage, eventually } from '@coracle/tooling-test-support'
import { ClassicLevel } from 'classic-level'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { openDirectory } from '../src/directory.ts'
import { fileSystemAt } from '../src/file-system.ts'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'
import { SNAPSHOT_KEY } from '../src/keys.ts'
import { LevelStorage } from '../src/level-storage.ts'
import { directoryOpener } from '../src/options.ts'

vi.mock('node:fs/promises', { spy: true })

const LARGE = randomBytes(600_000)
const META = {
  position: { index: 1, term: 1 },
  membership: bootstrapMembership([]),
  membershipIndex: 0,
}

let location = ''
beforeEach(async () => {
  vi.mocked(statfs).mockReset()
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return () => rm(location, { recursive: true })
})

async function snapshotFiles(): Promise<string[]> {
  return (await readdir(location)).filter((name) => name.startsWith('snapshot-')).sort()
}

function write(storage: Storage, bytes: Buffer, isDisposable = false): Promise<void> {
  return storage.writeSnapshot(META, Readable.from([bytes]), { isDisposable })
}

async function expectSnapshot(storage: Storage, bytes: Buffer): Promise<void> {
  expect((await buffer((await storage.readSnapshot())!.chunks)).equals(bytes)).toBe(true)
}

/** Stores a snapshot, and closes the storage. */
async function store(storage: Storage, bytes: Buffer, isDisposable = false): Promise<void> {
  await using _ = storage
  await storage.load()
  await write(storage, bytes, isDisposable)
}

/** Decodes the snapshot's record as release 0.8 does, which rejects any further field. */
async function readRecordAsBefore(): Promise<{ chunkCount: number } | undefined> {
  const database = await directoryOpener('test', { location }, false)()
  return await database
    .read(SNAPSHOT_KEY, (reader) => {
      const [, , chunkCount] = [reader.u64(), reader.u64(), reader.u64(), reader.u64()]
      readSnapshotMeta(reader)
      return { chunkCount }
    })
    .finally(() => database.close())
}

test('only a snapshot above 256 KiB has a file', async () => {
  await using storage = levelStorage({ location })
  await storage.load()
  for (const [length, files] of [
    [256 << 10, []],
    [(256 << 10) + 1, ['snapshot-2.data']],
    [10, []],
  ] as const) {
    await write(storage, LARGE.subarray(0, length))
    expect(await snapshotFiles()).toEqual(files)
    await expectSnapshot(storage, LARGE.subarray(0, length))
  }
})

test('a file and its name are durable before the snapshot is committed', async () => {
  const calls: string[] = []
  const real = fileSystemAt(location)
  const noting = (call: string, work: Promise<void>) => work.then(() => void calls.push(call))
  await using storage = new LevelStorage(async () => {
    const database = await openDirectory(location, {
      fsync: true,
      createIfMissing: true,
      createEngine: (path) =>
        new ClassicLevel(path, { keyEncoding: 'view', valueEncoding: 'view' }),
      fileSystem: {
        ...real,
        async create(name) {
          const file = await real.create(name)
          return { ...file, sync: () => noting('sync file', file.sync()) }
        },
        rename: (from, to) => noting('rename', real.rename(from, to)),
        sync: () => noting('sync directory', real.sync()),
        remove: (name) => noting(`remove ${name}`, real.remove(name)),
      },
    })
    const commit = database.write.bind(database)
    database.write = (fill) => noting('commit', commit(fill))
    return database
  })
  await storage.load()
  await write(storage, LARGE)
  calls.length = 0
  await write(storage, LARGE)
  expect(calls.slice(0, 6)).toEqual([
    'sync file',
    // An empty write shows that the database works.
    'commit',
    'rename',
    'sync directory',
    'commit',
    'remove snapshot-1.data',
  ])
})

test('a replaced file is deleted when its abandoned reader is garbage-collected', async () => {
  await using storage = levelStorage({ location })
  await storage.load()
  await write(storage, LARGE)
  await storage.readSnapshot().then((snapshot) => snapshot!.chunks[Symbol.asyncIterator]().next())
  await write(storage, LARGE)
  await eventually(async () => {
    collectGarbage()
    expect(await snapshotFiles()).toEqual(['snapshot-2.data'])
  })
})

test('a snapshot waits for a file descriptor, and can be read twice', async () => {
  await using storage = levelStorage({ location })
  await storage.load()
  vi.mocked(open).mockRejectedValueOnce(Object.assign(new Error('too many'), { code: 'EMFILE' }))
  await write(storage, LARGE)
  const { chunks } = (await storage.readSnapshot())!
  expect([(await buffer(chunks)).length, (await buffer(chunks)).length]).toEqual([600_000, 600_000])
})

test('a snapshot that is discarded by close is not committed', async () => {
  const storage = levelStorage({ location })
  await storage.load()
  let closing: Promise<void> | undefined
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield Buffer.of(1)
    closing = storage.close()
  }
  await expect(storage.writeSnapshot(META, chunks())).rejects.toThrow(/disposed|not open/)
  await closing
  await using reopened = levelStorage({ location })
  expect((await reopened.load()).snapshot).toBeNull()
})

test('a start deletes orphaned files', async () => {
  await store(levelStorage({ location }), LARGE)
  for (const name of ['snapshot-2.data', 'snapshot-3.tmp'])
    await writeFile(join(location, name), 'orphan')
  await using storage = levelStorage({ location })
  await storage.load()
  expect(await snapshotFiles()).toEqual(['snapshot-1.data'])
  await expectSnapshot(storage, LARGE)
})

test.each([
  ['is missing', (path: string) => rm(path)],
  ['has 5 bytes', (path: string) => truncate(path, 5)],
])('load rejects if the file %s', async (what, damage) => {
  await store(levelStorage({ location }), LARGE)
  await damage(join(location, 'snapshot-1.data'))
  await using storage = levelStorage({ location })
  await expect(storage.load()).rejects.toMatchObject({
    code: 'CORRUPT',
    message: expect.stringContaining(`snapshot-1.data ${what}`),
  })
})

test('a snapshot file without a database is corruption, and is kept', async () => {
  await writeFile(join(location, 'snapshot-1.data'), LARGE)
  await using storage = levelStorage({ location })
  await expect(storage.load()).rejects.toMatchObject({ code: 'CORRUPT' })
  expect(await readdir(location)).toEqual(['snapshot-1.data'])
})

test('a disposable snapshot whose file is lost no longer exists', async () => {
  await store(levelStorage({ location }), LARGE, true)
  await rm(join(location, 'snapshot-1.tmp'))
  {
    await using storage = levelStorage({ location })
    expect((await storage.load()).snapshot).toBeNull()
  }
  expect(await readRecordAsBefore()).toBeUndefined()
})

test('a process that finds the directory locked deletes no file', async () => {
  await using storage = levelStorage({ location })
  await storage.load()
  await write(storage, LARGE, true)
  await using other = levelStorage({ location })
  await expect(other.load()).rejects.toMatchObject({ code: 'LOCKED' })
  await expectSnapshot(storage, LARGE)
})

describe('a shared directory', () => {
  const FILES = ['snapshot-0-1.data', 'snapshot-1-1.data'] as const
  beforeEach(async () => {
    await using disk = sharedLevelStorage({ location })
    await store(disk.group('a'), LARGE)
    await store(disk.group('b'), randomBytes(LARGE.length))
  })

  test('deletes the file of a deleted group', async () => {
    await using disk = sharedLevelStorage({ location })
    await disk.delete('a')
    expect(await snapshotFiles()).toEqual([FILES[1]])
  })

  test('deletes orphaned files, also of groups that are deleted or not opened', async () => {
    {
      await using disk = sharedLevelStorage({ location })
      await disk.delete('b')
    }
    for (const name of ['snapshot-0-2.data', 'snapshot-0-3.tmp', FILES[1]])
      await copyFile(join(location, FILES[0]), join(location, name))
    await using disk = sharedLevelStorage({ location })
    await disk.list()
    expect(await snapshotFiles()).toEqual([FILES[0]])
  })

  test("does not read another group's file, and runs without the group that lost it", async () => {
    await rename(join(location, FILES[0]), join(location, FILES[1]))
    await using disk = sharedLevelStorage({ location })
    await using a = disk.group('a')
    await expect(a.load()).rejects.toMatchObject({ code: 'CORRUPT' })
    await using b = disk.group('b')
    await expect(b.load()).rejects.toMatchObject({ code: 'CORRUPT' })
    await using c = disk.group('c')
    expect((await c.load()).lastIndex).toBe(0)
  })

  test('changes no file after it is closed, although a group is still open', async () => {
    const disk = sharedLevelStorage({ location })
    await using storage = disk.group('a')
    await storage.load()
    const reader = (await storage.readSnapshot())!.chunks[Symbol.asyncIterator]()
    await write(storage, Buffer.of(1))
    await disk.close()
    await reader.return?.()
    await expect(write(storage, LARGE)).rejects.toMatchObject({ code: 'STOPPED' })
    expect(await snapshotFiles()).toEqual(['snapshot-0-1.tmp', FILES[1]])
  })
})
