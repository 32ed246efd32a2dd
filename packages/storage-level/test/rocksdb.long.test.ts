import { randomBytes } from 'node:crypto'
import { cp, mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { bootstrapMembership, copyStorage, ORIGIN, type Storage } from '@coracle/raft-core'
import { storageProcessTests } from '@coracle/tooling-test-support'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'
import type { RocksDatabase } from '../src/rocksdb-binding.ts'
import { RocksDbEngine } from '../src/rocksdb-engine.ts'
import { testConformance, testGroupConformance } from './conformance.ts'
import { testEngineAssumptions } from './engine-assumptions.ts'
import { testFileConformance } from './file-conformance.ts'
import { copyLiveDirectory } from './live-copy.ts'
import { hasRocksDb, loadBinding, rocksStorage } from './rocksdb.ts'

let root = ''
let location = ''
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'storage-level-'))
  location = join(root, 'data')
  return () => rm(root, { recursive: true })
})

async function append(storage: Storage, index: number): Promise<void> {
  // Large enough for RocksDB to store it in a blob file.
  const entry = { index, term: 1, type: 'command', data: randomBytes(3_000) } as const
  await storage.append({ reset: null, entries: [entry], hardState: null })
}

/**
 * Opens a storage `runs` times, appending three entries each time, and leaves a crash image at
 * `location`.
 */
async function writeAndCrash(runs: number, open = rocksStorage): Promise<void> {
  const live = join(root, 'live')
  for (let run = 1; run <= runs; run++) {
    await using storage = open({ location: live })
    const { lastIndex } = await storage.load()
    for (const offset of [1, 2, 3]) await append(storage, lastIndex + offset)
    if (run === runs) copyLiveDirectory(live, location)
  }
}

async function countEntries(open = rocksStorage, path = location): Promise<number> {
  await using storage = open({ location: path })
  const { lastIndex } = await storage.load()
  return (await storage.entries(1, lastIndex + 1, { maxBytes: 2 ** 40 })).length
}

async function findFile(part: string): Promise<string> {
  return join(
    location,
    (await readdir(location)).findLast((name) => name.includes(part))!,
  )
}

async function flipBit(path: string): Promise<void> {
  const bytes = await readFile(path)
  bytes[path.endsWith('.blob') ? 1_000 : 12]! ^= 4
  await writeFile(path, bytes)
}

describe.runIf(hasRocksDb)('snapshot files with RocksDB', () => {
  testFileConformance({ isShared: false, rocksdb: hasRocksDb ? loadBinding() : null })
})

describe.runIf(hasRocksDb)('assumptions about RocksDB', () => {
  testEngineAssumptions(hasRocksDb ? loadBinding() : null)
})

describe.runIf(hasRocksDb)('a group on RocksDB', () => {
  const rocksdb = hasRocksDb ? loadBinding() : {}
  testGroupConformance({ rocksdb }, (path) => new RocksDbEngine(loadBinding(), path, 1 << 20))

  test('deleting a group of 4 MiB or more frees its space', async () => {
    await using disk = sharedLevelStorage({ location, rocksdb })
    {
      await using storage = disk.group('large')
      await storage.load()
      for (let index = 1; index <= 1_500; index++) await append(storage, index)
    }
    await disk.delete('large')
    const data = (await readdir(location)).filter((name) => /\.(sst|blob|log)$/.test(name))
    const files = await Promise.all(data.map((name) => stat(join(location, name))))
    expect(files.reduce((sum, { size }) => sum + size, 0)).toBeLessThan(200_000)
  })
})

describe.runIf(hasRocksDb)('RocksDB', () => {
  describe.each([true, false])('with fsync %s', (fsync) => {
    testConformance({
      fsync,
      open: rocksStorage,
      createEngine: (path) => new RocksDbEngine(loadBinding(), path, 1 << 20),
    })

    test('concurrent writes are committed and synced one at a time', async () => {
      await using storage = rocksStorage({ location, fsync })
      await storage.load()
      const prototype = Reflect.get(loadBinding().RocksDatabase, 'prototype') as RocksDatabase
      using commits = vi.spyOn(prototype, 'transaction')
      const commitsAtSync: number[] = []
      using _ = vi.spyOn(prototype, 'syncWal').mockImplementation(async () => {
        await new Promise(setImmediate)
        commitsAtSync.push(commits.mock.calls.length)
      })
      const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
      const chunks = Readable.from([randomBytes(9)])
      await Promise.all([append(storage, 1), storage.writeSnapshot(meta, chunks)])
      expect(commitsAtSync).toEqual(fsync ? [1, 2, 3] : [])
    })
  })

  storageProcessTests({
    test,
    open: rocksStorage,
    writer: new URL('rocksdb-writer.ts', import.meta.url),
  })

  describe.each(['.log', '.sst', '.blob', 'MANIFEST', 'CURRENT'])('the %s file', (part) => {
    test.each([
      ['is missing', (path: string) => rm(path)],
      ['has a flipped bit', flipBit],
    ])('is reported as CORRUPT if it %s', async (_, corrupt) => {
      await writeAndCrash(2)
      await corrupt(await findFile(part))
      await expect(countEntries()).rejects.toMatchObject({ code: 'CORRUPT', location })
    })
  })

  test('reports CORRUPT instead of reinitializing if the first write-ahead log is missing', async () => {
    await writeAndCrash(1)
    await rm(await findFile('.log'))
    await expect(countEntries()).rejects.toMatchObject({ code: 'CORRUPT' })
  })

  test('a truncated manifest never silently loses entries', async () => {
    await writeAndCrash(2)
    await countEntries()
    {
      await using storage = rocksStorage({ location })
      await storage.load()
      await append(storage, 7)
    }
    const manifest = await findFile('MANIFEST')
    for (let size = (await stat(manifest)).size; size >= 0; size -= 29) {
      const copy = join(root, `${size}`)
      await cp(location, copy, { recursive: true })
      await truncate(manifest.replace(location, copy), size)
      const outcome = await countEntries(rocksStorage, copy).catch(({ code }) => code)
      expect(outcome).toBeOneOf([7, 'CORRUPT'])
    }
  })

  test('a torn last write is discarded', async () => {
    await writeAndCrash(2)
    const log = await findFile('.log')
    await truncate(log, (await stat(log)).size - 100)
    expect([await countEntries(), await countEntries()]).toEqual([5, 5])
  })

  test('a directory whose creation was interrupted is initialized', async () => {
    loadBinding().RocksDatabase.open(location, {}).close()
    await rm(await findFile('OPTIONS'))
    await using storage = rocksStorage({ location })
    expect((await storage.load()).lastIndex).toBe(0)
  })

  test('defragment deletes the blob files of compacted entries', async () => {
    await writeAndCrash(2)
    await using storage = rocksStorage({ location })
    await storage.load()
    await storage.compact({ index: 6, term: 1 })
    await storage.defragment()
    // RocksDB deletes obsolete files on a background thread.
    await expect.poll(async () => (await readdir(location)).join()).not.toContain('.blob')
  })

  test('a key scan closes its iterator so that obsolete files are not pinned', async () => {
    const engine = new RocksDbEngine(loadBinding(), root, 1 << 20)
    await engine.open()
    const rows = Object.assign([].values(), { return: vi.fn() })
    const prototype = Reflect.get(loadBinding().RocksDatabase, 'prototype') as RocksDatabase
    using _ = vi.spyOn(prototype, 'getRange').mockReturnValue(rows)
    await engine.keys({ gte: Uint8Array.of(0), lt: Uint8Array.of(1) }).all()
    await engine.close()
    expect(rows.return).toHaveBeenCalledOnce()
  })

  test.each([
    ['LevelDB', levelStorage, rocksStorage],
    ['RocksDB', rocksStorage, levelStorage],
  ])(
    'a %s directory is rejected by the other engine but can be migrated with copyStorage',
    async (name, own, other) => {
      await writeAndCrash(2, own)
      const files = await readdir(location)
      await expect(countEntries(other)).rejects.toMatchObject({
        code: 'NOT_A_STORAGE',
        message: expect.stringContaining(`contains a ${name} database`),
      })
      expect(await readdir(location)).toEqual(files)
      {
        await using from = own({ location })
        await using to = other({ location: join(root, 'copy') })
        await copyStorage(from, to)
      }
      expect(await countEntries(other, join(root, 'copy'))).toBe(6)
    },
  )
})
