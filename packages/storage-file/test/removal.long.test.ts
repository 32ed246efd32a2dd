/**
 * Tests bulk segment deletion, as happens when the log is compacted after a long snapshot transfer.
 */
import { renameSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually } from '@coracle/tooling-test-support'
import { expect, test, vi } from 'vitest'
import { copyLiveDirectory } from './copy-live-directory.ts'
import { batchOf, filesIn, smallStorage, testDirectory } from './support.ts'

vi.mock('node:fs/promises', { spy: true })

const directory = testDirectory()

/** Creates a compacted storage whose first file deletion blocks until resumed. */
async function compacted() {
  const storage = smallStorage(directory.data)
  await storage.load()
  for (let index = 1; index <= 60; index++)
    await storage.append(batchOf(index, index + 1, 1, 3_000))
  const removing = new Promise<() => void>((begun) => {
    vi.mocked(rm).mockImplementationOnce(() => new Promise((resume) => begun(resume)))
  })
  await storage.compact({ index: 60, term: 1 })
  return { storage, resume: await removing }
}

test('deleting old segments does not block segment rotation', async () => {
  const { storage, resume } = await compacted()
  await using _ = storage
  for (let index = 61; index <= 65; index++)
    await storage.append(batchOf(index, index + 1, 1, 3_000))
  resume()
  await storage.defragment()
  expect((await filesIn(directory.data)).length).toBeLessThan(10)
})

test('shutdown defers pending deletions to the next startup', async () => {
  const { storage, resume } = await compacted()
  const disposed = storage[Symbol.asyncDispose]()
  resume()
  await disposed
  expect((await filesIn(directory.data)).length).toBeGreaterThan(50)
  await using reopened = smallStorage(directory.data)
  expect(await reopened.load()).toMatchObject({ lastIndex: 60 })
  expect((await filesIn(directory.data)).length).toBeLessThan(5)
})

test('defragment rejects if a file cannot be deleted', async () => {
  await using storage = smallStorage(directory.data)
  await storage.load()
  for (let index = 1; index <= 8; index++) await storage.append(batchOf(index, index + 1, 1, 3_000))
  await storage.compact({ index: 8, term: 1 })
  vi.mocked(rm).mockRejectedValueOnce(new Error('read-only file system'))
  await expect(storage.defragment()).rejects.toThrow('read-only file system')
})

test('defragment keeps a file that a failed manifest update may have listed', async () => {
  const onError = vi.fn()
  await using storage = smallStorage(directory.data, { onError })
  await storage.load()
  // The new manifest is in place, but the directory cannot be opened to sync it.
  vi.mocked(rename).mockImplementationOnce(async (from, to) => {
    renameSync(from, to)
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' })
  })
  await storage.append(batchOf(1, 2, 1, 3_000))
  await eventually(() => expect(onError).toHaveBeenCalled())
  await storage.defragment()
  const afterCrash = join(directory.root, 'crashed')
  copyLiveDirectory(directory.data, afterCrash)
  await using reopened = smallStorage(afterCrash)
  expect(await reopened.load()).toMatchObject({ lastIndex: 1 })

  // After a successful manifest update, the file can be deleted once it is compacted.
  for (let index = 2; index <= 4; index++) await storage.append(batchOf(index, index + 1, 1, 3_000))
  await storage.compact({ index: 4, term: 1 })
  expect(await filesIn(directory.data)).toContain('log-2')
  await storage.defragment()
  expect(await filesIn(directory.data)).not.toContain('log-2')
})
