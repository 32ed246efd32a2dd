import { expect, test } from 'vitest'
import { entries, idle, MemoryDisk } from './memory-disk.ts'

test('a write fails if another process takes over the directory while it is in flight', async () => {
  const disk = new MemoryDisk()
  await using storage = await disk.load()
  const resume = disk.pauseNext('write')
  const appending = storage.append(entries(1, 2))
  await idle()
  disk.engine.checkOwnership = () => {
    throw new Error('opened by another process')
  }
  resume()
  await expect(appending).rejects.toThrow('opened by another process')
})
