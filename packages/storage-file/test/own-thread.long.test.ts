import { fdatasync, write } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { readFully } from '../src/files.ts'
import { fileStorage } from '../src/index.ts'
import { ALL, batchOf, testDirectory } from './support.ts'

vi.mock('node:fs', { spy: true })
vi.mock('../src/files.ts', { spy: true })

const directory = testDirectory()

test('on a thread of its own, the log preallocates, appends and reads without the thread pool', async () => {
  let nowMs = 0
  vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 2))
  await using storage = fileStorage({ location: directory.data, hasOwnThread: true })
  await storage.load()
  for (let index = 1; index <= 40; index++) await storage.append(batchOf(index, index + 1, 1))
  expect(await storage.entries(1, 41, ALL)).toEqual(batchOf(1, 41, 1).entries)
  expect(write).not.toHaveBeenCalled()
  expect(fdatasync).not.toHaveBeenCalled()
  // A `FileHandle`, which has a descriptor, reads in the thread pool.
  expect(vi.mocked(readFully).mock.calls.map(([file]) => 'fd' in file)).toEqual([false])
})
