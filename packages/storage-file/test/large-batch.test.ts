import { expect, test } from 'vitest'
import { ALL, batchOf, smallStorage, testDirectory } from './support.ts'

const directory = testDirectory()

test('a batch that exceeds the write buffer is intact after a restart', async () => {
  const batch = batchOf(1, 2, 1, 5 << 20)
  {
    await using storage = smallStorage(directory.data)
    await storage.load()
    await storage.append(batch)
  }
  await using storage = smallStorage(directory.data)
  await storage.load()
  const [entry] = await storage.entries(1, 2, ALL)
  expect(Buffer.compare(entry!.data, batch.entries[0]!.data)).toBe(0)
})
