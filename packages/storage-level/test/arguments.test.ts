import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { bootstrapMembership, ORIGIN } from '@coracle/raft-core'
import { beforeEach, expect, test } from 'vitest'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'

let location: string
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return () => rm(location, { recursive: true })
})

test('rejects invalid options and names them in the error', () => {
  expect(() => levelStorage(location as never)).toThrow('options must be an object, not string')
  expect(() => levelStorage({ location, fsync: '' as never })).toThrow('fsync must be a boolean')
})

test.each([null, true, 'rocksdb', {}, { RocksDatabase: Object }])(
  'the rocksdb option rejects %j instead of falling back to LevelDB',
  (rocksdb) => {
    expect(() => levelStorage({ location, rocksdb: rocksdb as never })).toThrow(
      'rocksdb must be the module @harperfast/rocksdb-js',
    )
  },
)

test('rejects non-Uint8Array data and remains usable', async () => {
  await using storage = levelStorage({ location })
  await storage.load()
  const append = async (data: unknown): Promise<void> =>
    storage.append({
      reset: null,
      hardState: null,
      entries: [{ index: 1, term: 1, type: 'command', data: data as never }],
    })
  await expect(append(new ArrayBuffer(1))).rejects.toThrow('must be a Uint8Array')
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await expect(storage.writeSnapshot(meta, Readable.from(['text']))).rejects.toThrow(
    'must be a Uint8Array',
  )
  await append(Uint8Array.of(7))
  const [entry] = await storage.entries(1, 2, { maxBytes: 1 })
  expect(entry?.data[0]).toBe(7)
})

test('closing during load releases the directory lock', async () => {
  const first = levelStorage({ location })
  await Promise.all([first.load(), first.close(), first.close()])
  await using second = levelStorage({ location })
  expect((await second.load()).lastIndex).toBe(0)
})

test('a relative location is unaffected by later changes to the working directory', async () => {
  const before = process.cwd()
  // Windows cannot delete the working directory.
  using _ = { [Symbol.dispose]: () => process.chdir(before) }
  process.chdir(location)
  await using storage = levelStorage({ location: 'data' })
  await mkdir('elsewhere')
  process.chdir('elsewhere')
  await storage.load()
  expect(await readdir(location)).toEqual(['data', 'elsewhere'])
})

test.each([undefined, 7, ''])('rejects the location %j', (path) => {
  expect(() => levelStorage({ location: path as never })).toThrow('location must be the path')
})

test('rejects a RocksDB module without file locks', () => {
  class RocksDatabase {
    syncWal(): void {}
  }
  expect(() => levelStorage({ location, rocksdb: { RocksDatabase } })).toThrow('tryFileLock')
})

test('a shared storage rejects invalid arguments before it opens the directory', async () => {
  await using disk = sharedLevelStorage({ location })
  expect(() => disk.group('a', null as never)).toThrow('options must be an object')
  expect(() => disk.group('a', { createIfMissing: 'no' as never })).toThrow('must be a boolean')
  await expect(disk.delete('')).rejects.toThrow('name of a group')
  expect(await readdir(location)).toEqual([])
})

test('rejects only unknown options', () => {
  const known = { location, fsync: true, createIfMissing: true }
  const shared = sharedLevelStorage(known)
  shared.group('a', { createIfMissing: true })
  expect(() => sharedLevelStorage({ ...known, cacheSize: 1 } as never)).toThrow('option cacheSize')
  expect(() => shared.group('a', { quota: 1 } as never)).toThrow('option quota')
})
