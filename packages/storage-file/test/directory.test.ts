import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { fileStateFiles, fileStorage, isFileStorage } from '../src/index.ts'
import { batchOf, filesIn, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()

describe('a directory that is not the storage’s', () => {
  test.each(['notes.txt', 'CURRENT', '000005.log', 'log-1.txt'])(
    'with %s in it is refused, and left as it is',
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

  test('may be a volume, with what file systems leave there', async () => {
    await mkdir(join(directory.data, 'lost+found'), { recursive: true })
    await writeFile(join(directory.data, '.snapshot'), '')
    await using storage = fileStorage({ location: directory.data })
    await storage.load()
    expect(await isFileStorage(directory.data)).toBe(true)
  })

  test('is refused if a file has its name', async () => {
    await writeFile(directory.data, '')
    await using storage = fileStorage({ location: directory.data })
    await expect(storage.load()).rejects.toMatchObject({ code: 'IO_FAILED' })
  })
})

test('a directory of a newer format is refused, and left as it is', async () => {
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

test('a directory that must be there is not created', async () => {
  await using storage = fileStorage({ location: directory.data, createIfMissing: false })
  await expect(storage.load()).rejects.toMatchObject({ code: 'CORRUPT' })
  expect(await filesIn(directory.root)).toEqual([])
})

describe('the lock', () => {
  test('admits one storage at most, however many open the directory at once', async () => {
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

  test('holds for a path too long for a socket, and by every path to the directory', async () => {
    const location = join(directory.data, 'long'.repeat(50))
    await using storage = smallStorage(location)
    await storage.load()
    await symlink(location, join(directory.root, 'short'))
    await using other = smallStorage(join(directory.root, 'short'))
    await expect(other.load()).rejects.toMatchObject({ code: 'LOCKED' })
  })

  test('of a process that was killed before it created other files is ignored', async () => {
    await mkdir(directory.data)
    await writeFile(join(directory.data, 'lock-0123456789abcdef'), '')
    expect(await isFileStorage(directory.data)).toBe(true)
    await using storage = smallStorage(directory.data)
    await storage.load()
  })

  test('is free again after a load that failed', async () => {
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

test('a relative location stays where it was when the working directory changes', async () => {
  const before = process.cwd()
  onTestFinished(() => process.chdir(before))
  process.chdir(directory.root)
  await using storage = fileStorage({ location: 'data' })
  await using files = fileStateFiles({ location: 'state' })
  await mkdir('elsewhere')
  process.chdir('elsewhere')
  await storage.load()
  await files.names()
  expect(await filesIn(directory.root)).toEqual(['data', 'elsewhere', 'state'])
})
