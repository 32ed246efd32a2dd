import { afterEach, expect, test, vi } from 'vitest'
import { Disk } from '../src/disk.ts'
import { ALL, batchOf, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()
afterEach(() => void vi.restoreAllMocks())

/** A storage whose second append needs a segment, for which there is no space. */
async function onFullDisk() {
  const stop = new AbortController()
  const onSpace = vi.fn()
  const onFull = vi.fn(() => onSpace)
  const waitForSpace = { onFull, signal: stop.signal, retryMs: 1 }
  const storage = smallStorage(directory.data, { waitForSpace })
  await storage.load()
  const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
  const allocate = vi.spyOn(Disk.prototype, 'allocate').mockRejectedValue(full)
  await storage.append(batchOf(1, 2, 1, 3_000))
  const appending = storage.append(batchOf(2, 3, 1, 3_000))
  await vi.waitFor(() => expect(onFull).toHaveBeenCalledTimes(2), 20_000)
  return { storage, appending, onSpace, stop, makeSpace: () => allocate.mockRestore() }
}

test('an append waits for space, and the log stays readable meanwhile', async () => {
  const { storage, appending, onSpace, makeSpace } = await onFullDisk()
  expect(await storage.entries(1, 2, ALL)).toHaveLength(1)
  expect(onSpace).not.toHaveBeenCalled()
  makeSpace()
  await appending
  expect(onSpace).toHaveBeenCalled()
  await storage[Symbol.asyncDispose]()
  await using reopened = smallStorage(directory.data)
  expect(await reopened.load()).toMatchObject({ lastIndex: 2 })
})

test('the signal ends the waiting with the error of the disk', async () => {
  const { storage, appending, stop } = await onFullDisk()
  stop.abort()
  await expect(appending).rejects.toThrow('no space left on device')
  await storage[Symbol.asyncDispose]()
})
