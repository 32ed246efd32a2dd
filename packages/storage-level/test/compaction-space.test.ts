import { randomBytes } from 'node:crypto'
import type { StatsFs } from 'node:fs'
import { mkdtemp, readdir, rm, statfs } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { smallVolume, until } from '@coracle/tooling-test-support'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { CompactionSpace } from '../src/compaction-space.ts'
import { Database } from '../src/database.ts'
import { type SharedLevelStorage, sharedLevelStorage } from '../src/index.ts'
import { entryKeys } from '../src/keys.ts'
import { entries, MemoryDisk } from './memory-disk.ts'

vi.mock('node:fs/promises', { spy: true })

const MIB = 1 << 20

test.each([
  ['LevelDB', { '1.log': 8, '2.ldb': 32, 'snapshot-1.data': 100 }, 0, 51],
  ['LevelDB', { '1.log': 8, '2.ldb': 32 }, 32, 11],
  ['LevelDB', { '2.ldb': 4_000 }, 0, 576],
  ['RocksDB', { '2.sst': 1_000, '3.blob': 3_000 }, 0, 4_064],
] as const)(
  '%s with %j MiB, of which %i are deleted, needs %i MiB',
  async (engine, files, deleted, needed) => {
    const disk = new MemoryDisk()
    const list = async () => Object.keys(files)
    const size = async (name: string) => Reflect.get(files, name) * MIB
    const space = new CompactionSpace('memory', { ...disk.fileSystem, list, size }, engine)
    disk.setFreeBytes(needed * MIB)
    await space.check(deleted * MIB)
    disk.setFreeBytes(needed * MIB - 2)
    await expect(space.check(deleted * MIB)).rejects.toThrow(`needs ${needed * MIB} free bytes`)
  },
)

test('a step of a compaction needs space for the data that it copies, and for the log', async () => {
  const disk = new MemoryDisk()
  const list = async () => ['1.log', '2.ldb']
  const size = async () => 8 * MIB
  const space = new CompactionSpace('memory', { ...disk.fileSystem, list, size }, 'LevelDB')
  await expect(space.checkStep(32 * MIB), 'the free space is unknown').resolves.toBeUndefined()
  disk.setFreeBytes(50 * MIB)
  await expect(space.checkStep(32 * MIB)).rejects.toThrow(`needs ${51 * MIB} free bytes`)
})

test('a background compaction starts only after a check of the space for the recent tables', async () => {
  const disk = new MemoryDisk()
  disk.engine.approximateSize = async () => 32 * MIB
  disk.engine.recentTables = () => ({ bytes: 3 * MIB, isBacklog: false })
  const space = new CompactionSpace('memory', disk.fileSystem, 'LevelDB')
  const checkStep = vi.spyOn(space, 'checkStep').mockRejectedValue(new Error('input/output error'))
  const database = new Database('memory', disk.engine, {
    sync: false,
    files: disk.openFiles(),
    space,
  })
  await new Promise<void>((resolve) => database.reclaim(entryKeys(0, 10), resolve))
  expect(checkStep).toHaveBeenCalledExactlyOnceWith(3 * MIB)
  expect(disk.compactions).toEqual([])
  await expect(database.write(() => {})).rejects.toThrow('input/output error')
})

test('no background compaction starts after the database is closed', async () => {
  const disk = new MemoryDisk()
  disk.engine.approximateSize = async () => 32 * MIB
  const database = await disk.openDatabase()
  const reclaiming = new Promise<void>((resolve) => database.reclaim(entryKeys(0, 10), resolve))
  await Promise.all([database.close(), reclaiming])
  expect(disk.compactions).toEqual([])
})

describe('with a group of 4 MiB, and 2 MiB of free space', () => {
  let location = ''
  let disk: SharedLevelStorage
  beforeEach(async () => {
    location = await mkdtemp(join(tmpdir(), 'storage-level-'))
    disk = sharedLevelStorage({ location, fsync: false })
    await using storage = disk.group('large')
    await storage.load()
    const entry = { index: 1, term: 1, type: 'command', data: randomBytes(4 * MIB) } as const
    await storage.append({ reset: null, entries: [entry], hardState: null })
    vi.mocked(statfs).mockImplementation(async () => space() as StatsFs)
    return () => disk.close().then(() => rm(location, { recursive: true }))
  })

  const space = () => smallVolume(location, 6 * MIB).space()

  test('defragment rejects, a deletion succeeds, and neither compacts or stops other groups', async () => {
    const files = await readdir(location)
    const noSpace = { code: 'IO_FAILED', cause: { code: 'ENOSPC' } }
    await expect(disk.defragment()).rejects.toMatchObject(noSpace)
    await disk.delete('large')
    await using other = disk.group('other')
    await other.load()
    await other.append(entries(1, 2))
    expect([await disk.list(), await readdir(location)]).toEqual([['other'], files])
  })

  test('a postponed compaction runs at the next start that has the space', async () => {
    await disk.delete('large')
    await disk.close()
    expect(space().bavail).toBeLessThan(2 * MIB)
    vi.mocked(statfs).mockReset()
    disk = sharedLevelStorage({ location, fsync: false })
    await disk.list()
    await until(() => space().bavail > 5 * MIB)
  })

  test('a deletion frees the space if it has little to copy', async () => {
    // A restart writes the log to a table.
    await disk.close()
    disk = sharedLevelStorage({ location, fsync: false })
    await disk.delete('large')
    expect(space().bavail).toBeGreaterThan(5 * MIB)
  })
})
