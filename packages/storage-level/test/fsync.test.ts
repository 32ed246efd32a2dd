/** Verifies the `sync` option passed to LevelDB, since a test cannot cause a real power loss. */
import fs from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { type AppendBatch, bootstrapMembership, type Storage } from '@coracle/raft-core'
import { ClassicLevel } from 'classic-level'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'
import { LevelDbEngine } from '../src/leveldb/leveldb-engine.ts'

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
