import { mkdir, readFile, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { crc32 } from 'node:zlib'
import { bootstrapMembership, ORIGIN } from '@coracle/raft-core'
import { describe, expect, test } from 'vitest'
import { fileStateFiles, fileStorage, isFileStorage } from '../src/index.ts'
import { batchOf, filesIn, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()

describe('directory validation', () => {
  test.each(['notes.txt', 'CURRENT', '000005.log', 'log-1.txt'])(
    'rejects a directory containing %s without modifying it',
    async (name) => {
      await mkdir(directory.data)
      await writeFile(join(directory.data, name), 'something')
      await using storage = fileStorage({ location: directory.data })
      await expect(storage.load()).rejects.toMatchObject({
        code: 'NOT_A_STORAGE',
        message: expect.stringContaining(`contains a file that is not part of a storage: ${name}`),
      })
      expect(await filesIn(directory.data)).toEqual([name])
      expect(await isFileStorage(directory.data)).toBe(false)
    },
  )

  test('ignores hidden files and the files of the operating system', async () => {
    await mkdir(join(directory.data, 'lost+found'), { recursive: true })
    for (const name of ['.snapshot', '.DS_Store', 'desktop.ini', 'Thumbs.db'])
      await writeFile(join(directory.data, name), '')
    await using storage = fileStorage({ location: directory.data })
    await storage.load()
    expect(await isFileStorage(directory.data)).toBe(true)
  })

  test('rejects a path that is a regular file', async () => {
    await writeFile(directory.data, '')
    await using storage = fileStorage({ location: directory.data })
    await expect(storage.load()).rejects.toMatchObject({ code: 'IO_FAILED' })
  })
})

test('rejects a newer format version without modifying the directory', async () => {
  {
    await using storage = smallStorage(directory.data)
    await storage.load()
  }
  const path = join(directory.data, 'manifest')
  const manifest = await readFile(path)
  manifest.writeUInt32LE(2, 4)
  manifest.writeUInt32LE(crc32(manifest.subarray(4)), 0)
  await writeFile(path, manifest)
  await using storage = smallStorage(directory.data)
  await expect(storage.load()).rejects.toMatchObject({
    code: 'NEWER_FORMAT',
    message: expect.stringContaining('has format 2, but this program supports only 1'),
  })
  expect(await readFile(path)).toEqual(manifest)
})

test('does not create the directory if createIfMissing is false', async () => {
  await using storage = fileStorage({ location: directory.data, createIfMissing: false })
  await expect(storage.load()).rejects.toMatchObject({ code: 'CORRUPT' })
  expect(await filesIn(directory.root)).toEqual([])
})

test('a new directory has a 1 MiB segment and owner-only permissions', async (context) => {
  context.skip(process.platform === 'win32', 'Windows has no permission bits')
  await using storage = fileStorage({ location: join(directory.data, 'raft'), fsync: false })
  await storage.load()
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await storage.writeSnapshot(meta, Readable.from([Buffer.of(7)]))
  await using files = fileStateFiles({ location: join(directory.data, 'state'), fsync: false })
  await files.write('a', Readable.from([Buffer.of(7)]))
  const statOf = (name: string) => stat(join(directory.data, name))
  for (const name of ['raft', 'state']) expect((await statOf(name)).mode & 0o777, name).toBe(0o700)
  for (const name of ['raft/log-1', 'raft/manifest', 'raft/snapshot-1', 'state/a'])
    expect((await statOf(name)).mode & 0o777, name).toBe(0o600)
  expect((await statOf('raft/log-1')).size).toBe(1 << 20)
})

describe('directory lock', () => {
  test('allows at most one of several concurrent opens to succeed', async () => {
    for (let round = 0; round < 10; round++) {
      const storages = Array.from({ length: 8 }, () => smallStorage(directory.data))
      const results = await Promise.allSettled(storages.map((storage) => storage.load()))
      const refused = results.filter(({ status }) => status === 'rejected')
      expect(refused.length).toBeGreaterThanOrEqual(7)
      for (const { reason } of refused as PromiseRejectedResult[])
        expect(reason).toMatchObject({ code: 'LOCKED' })
      for (const storage of storages) await storage[Symbol.asyncDispose]()
    }
    await using storage = smallStorage(directory.data)
    await storage.load()
  })

  test('works with long paths and through symlinks', async (context) => {
    context.skip(process.platform === 'win32', 'Windows needs a privilege for symbolic links')
    const location = join(directory.data, 'long'.repeat(50))
    await using storage = smallStorage(location)
    await storage.load()
    await symlink(location, join(directory.root, 'short'))
    await using other = smallStorage(join(directory.root, 'short'))
    await expect(other.load()).rejects.toMatchObject({ code: 'LOCKED' })
  })

  test('ignores a stale lock left by a crash during initialization', async () => {
    await mkdir(directory.data)
    await writeFile(join(directory.data, 'lock-0123456789abcdef'), '')
    expect(await isFileStorage(directory.data)).toBe(true)
    await using storage = smallStorage(directory.data)
    await storage.load()
  })

  test('is released after a failed load', async () => {
    {
      await using storage = smallStorage(directory.data)
      await storage.load()
      await storage.append(batchOf(1, 2, 1))
    }
    const path = join(directory.data, 'manifest')
    const manifest = await readFile(path)
    await writeFile(path, 'damaged')
    await using failed = smallStorage(directory.data)
    await expect(failed.load()).rejects.toMatchObject({ code: 'CORRUPT' })
    await writeFile(path, manifest)
    await using storage = smallStorage(directory.data)
    expect((await storage.load()).lastIndex).toBe(1)
  })
})

test('a relative location is unaffected by later changes to the working directory', async () => {
  const before = process.cwd()
  // Windows cannot delete the working directory.
  using _ = { [Symbol.dispose]: () => process.chdir(before) }
  process.chdir(directory.root)
  await using storage = fileStorage({ location: 'data' })
  await using files = fileStateFiles({ location: 'state' })
  await mkdir('elsewhere')
  process.chdir('elsewhere')
  await storage.load()
  await files.names()
  expect(await filesIn(directory.root)).toEqual(['data', 'elsewhere', 'state'])
})
