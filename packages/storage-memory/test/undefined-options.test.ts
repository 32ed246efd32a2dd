import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { memoryDisk } from '../src/index.ts'

test('memoryDisk syncs every append if its options are undefined', async () => {
  const disk = memoryDisk(withUndefined())
  const storage = disk.open()
  await storage.load()
  const hardState = { term: 3, votedFor: null, commitIndex: 0 }
  await storage.append({ reset: null, entries: [], hardState })
  disk.crash()
  expect(await disk.open().load()).toMatchObject({ hardState })
})
