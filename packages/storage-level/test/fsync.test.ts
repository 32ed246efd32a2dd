/** Verifies the `sync` option passed to LevelDB, since a test cannot cause a real power loss. */
import fs from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { type as systemName, tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { type AppendBatch, bootstrapMembership, type Storage } from '@coracle/raft-core'
import { ClassicLevel } from 'classic-level'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { openDirectory } from '../src/directory.ts'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'
import { LevelStorage } from '../src/level-storage.ts'
import { LevelDbEngine } from '../src/leveldb/leveldb-engine.ts'
import { sharedStorage } from '../src/shared/shared-storage.ts'

vi.mock('node:os', { spy: true })

let location = ''
/** The `sync` option of each completed write. */
let writes: boolean[] = []
let syncedInodes: number[] = []

beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  writes = []
  syncedInodes = []
  const { batch } = ClassicLevel.prototype
  vi.spyOn(ClassicLevel.prototype, 'batch').mockImplementation(function (this: ClassicLevel) {
    const chained = batch.call(this)
    const write = chained.write.bind(chained)
    return Object.assign(chained, {
      write: (how: { sync: boolean }) => write({}).then(() => writes.push(how.sync)),
    })
  })
  vi.spyOn(fs, 'fsync').mockImplementation((descriptor, done) => {
    syncedInodes.push(fs.fstatSync(descriptor).ino)
    done(null)
  })
  syncBuiltinESMExports()
  return async () => {
    vi.restoreAllMocks()
    vi.mocked(systemName).mockReset()
    syncBuiltinESMExports()
    await rm(location, { recursive: true })
  }
})

describe.each([
  [{}, true],
  [{ fsync: false }, false],
])('with options %j, sync is %s', (options, sync) => {
  async function expectWrites(operation: Promise<unknown> | undefined): Promise<void> {
    await operation
    expect(new Set(writes.splice(0))).toEqual(new Set([sync]))
  }

  async function writeEverything(storage: Storage): Promise<void> {
    await expectWrites(storage.load())
    expect(syncedInodes.includes(fs.statSync(location).ino)).toBe(sync)
    const position = { index: 1, term: 1 }
    const entry = { ...position, type: 'command', data: Uint8Array.of(7) } as const
    const hardState = { term: 1, votedFor: 'a', commitIndex: 0 }
    const appends: Partial<AppendBatch>[] = [
      { hardState },
      { owner: { node: 'a', cluster: 1 } },
      { entries: [entry] },
      { entries: [entry], hardState },
    ]
    const empty = { reset: null, entries: [], hardState: null }
    for (const batch of appends) {
      await storage.append({ ...empty, ...batch })
      expect(writes.splice(0), 'an append is one atomic write').toEqual([sync])
    }
    const meta = { position, membership: bootstrapMembership([]), membershipIndex: 0 }
    await expectWrites(storage.writeSnapshot(meta, Readable.from([new Uint8Array(300_000)])))
    await expectWrites(storage.compact(position))
    await expectWrites(storage.append({ ...empty, reset: { index: 9, term: 1 } }))
  }

  test('for every write of levelStorage', async () => {
    await using storage = levelStorage({ location, ...options })
    await writeEverything(storage)
  })

  test('for the directory after LevelDB has been reopened', async () => {
    const engine = new LevelDbEngine(location, 1 << 20, sync)
    const countSyncs = async (): Promise<number> => {
      await engine.open()
      await engine.close()
      return syncedInodes.splice(0).filter((inode) => inode === fs.statSync(location).ino).length
    }
    await countSyncs()
    expect((await countSyncs()) > 0).toBe(sync)
  })

  test('for every write of sharedLevelStorage', async () => {
    await using disk = sharedLevelStorage({ location, ...options })
    await using storage = disk.group('a')
    await writeEverything(storage)
    await storage.close()
    await expectWrites(disk.delete('a'))
  })
})

describe("on macOS, where LevelDB's sync leaves the data in the drive's cache", () => {
  const hardState = { term: 1, votedFor: 'a', commitIndex: 0 }
  const vote = { reset: null, entries: [], hardState }

  /** The directory lock needs the real system's name, and is taken before the engine is created. */
  function openOnMac(fsync = true): LevelDbEngine {
    vi.mocked(systemName).mockReturnValueOnce('Darwin')
    return new LevelDbEngine(location, 1 << 20, fsync)
  }

  function opener(options: { readonly fsync?: boolean; readonly isShared?: boolean } = {}) {
    const { fsync = true } = options
    const createEngine = (): LevelDbEngine => openOnMac(fsync)
    return () => openDirectory(location, { ...options, fsync, createIfMissing: true, createEngine })
  }

  /** Replaces Node's fsync by one that completes late, and empties the cache unless it fails. */
  function mockFlush(error: Error | null = null): void {
    vi.mocked(fs.fsync).mockImplementation((_, done) => {
      const cached = writes.length
      setImmediate(() => {
        if (error === null) writes.splice(0, cached)
        done(error)
      })
    })
  }

  async function expectFlushed(storage: Storage): Promise<void> {
    const position = { index: 1, term: 1 }
    const entries = [{ ...position, type: 'command', data: Uint8Array.of(7) } as const]
    const meta = { position, membership: bootstrapMembership([]), membershipIndex: 0 }
    for (const operation of [
      () => storage.load(),
      () => storage.append({ ...vote, entries }),
      () => storage.writeSnapshot(meta, Readable.from([new Uint8Array(300_000)])),
    ]) {
      await operation()
      expect(writes).toEqual([])
    }
  }

  test('a write is acknowledged after a flush', async () => {
    mockFlush()
    await using storage = new LevelStorage(opener())
    await expectFlushed(storage)
  })

  test('a write to a shared directory is acknowledged after a flush', async () => {
    mockFlush()
    await using disk = sharedStorage(opener({ isShared: true }))
    await using storage = disk.group('a')
    await expectFlushed(storage)
  })

  test('a failed flush fails the write, and all later writes', async () => {
    await using storage = new LevelStorage(opener())
    await storage.load()
    mockFlush(Object.assign(new Error('i/o error'), { code: 'EIO' }))
    await expect(storage.append(vote)).rejects.toMatchObject({ code: 'IO_FAILED' })
    mockFlush()
    await expect(storage.append(vote)).rejects.toMatchObject({ code: 'IO_FAILED' })
  })

  test('nothing is flushed with fsync: false', async () => {
    await using storage = new LevelStorage(opener({ fsync: false }))
    await storage.load()
    await storage.append(vote)
    expect(syncedInodes).toEqual([])
  })
})
