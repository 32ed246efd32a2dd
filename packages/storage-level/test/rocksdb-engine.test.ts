/** Tests the RocksDB adapter with a mock binding. rocksdb.long.test.ts uses the real binding. */
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { levelStorage } from '../src/index.ts'

let location = ''
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return () => rm(location, { recursive: true })
})

/** An empty database that cannot be synced. */
class RocksDatabase {
  static open = () => new RocksDatabase()
  getBinary(): void {}
  getRange = () => []
  async transaction(): Promise<void> {}
  async syncWal(): Promise<void> {
    throw new Error('cannot sync')
  }
  close(): void {}
}
const rocksdb = { RocksDatabase, tryFileLock: () => 1, fileLockRelease() {} }

test('a write waits for the sync of the write-ahead log', async () => {
  await expect(levelStorage({ location, rocksdb }).load()).rejects.toThrow('cannot sync')
})

test('rejects a locked directory', async () => {
  const storage = levelStorage({ location, rocksdb: { ...rocksdb, tryFileLock: () => 0 } })
  await expect(storage.load()).rejects.toMatchObject({ code: 'LOCKED' })
})

test('rejects a directory of the other engine, or without its write-ahead log', async () => {
  await using storage = levelStorage({ location, fsync: false })
  await storage.load()
  await storage.close()
  await expect(levelStorage({ location, rocksdb }).load()).rejects.toThrow('a LevelDB database')
  await writeFile(join(location, 'IDENTITY'), '')
  await expect(levelStorage({ location }).load()).rejects.toThrow('a RocksDB database')
  for (const name of await readdir(location))
    if (name.endsWith('.log')) await rm(join(location, name))
  await expect(levelStorage({ location, rocksdb }).load()).rejects.toThrow('refers to is missing')
})
