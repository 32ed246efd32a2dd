/** Tests the order of operations while the database closes and reopens its engine. */
import { expect, test, vi } from 'vitest'
import type { Database } from '../src/database.ts'
import { idle, isPending, MemoryDisk } from './memory-disk.ts'

const KEY = Uint8Array.of(1)

const write = (database: Database) =>
  database.write((batch) => batch.put(KEY, (writer) => writer.u32(7)))
const read = (database: Database) => database.read(KEY, (reader) => reader.u32())

/** Returns a database whose next write reopens the engine. */
async function openDue() {
  const disk = new MemoryDisk()
  const database = await disk.openDatabase({ writeBufferBytes: 1 })
  await write(database)
  disk.engine.needsReopening = async () => true
  disk.calls.length = 0
  return { disk, database }
}

test('reopening waits for every running operation', async () => {
  const { disk, database } = await openDue()
  const reads = [1, 2].map(() => ({ resume: disk.pauseNext('get'), value: read(database) }))
  const writing = write(database)
  for (const { resume, value } of reads) {
    await idle()
    expect(disk.calls).not.toContain('close')
    resume()
    expect(await value).toBe(7)
  }
  await writing
  expect(disk.calls.slice(-3)).toEqual(['close', 'open', 'write'])
})

test('reads and writes wait for a reopening', async () => {
  const { disk, database } = await openDue()
  const resume = disk.pauseNext('open')
  const writing = write(database)
  await idle()
  const operations = Promise.all([writing, read(database), write(database)])
  await idle()
  expect(disk.calls.at(-1)).toBe('open')
  resume()
  expect((await operations)[1]).toBe(7)
})

test('close waits for a reopening, and leaves the engine closed', async () => {
  const { disk, database } = await openDue()
  const resume = disk.pauseNext('compact')
  const writing = write(database)
  await idle()
  const closing = database.close()
  expect(await isPending(closing)).toBe(true)
  resume()
  await Promise.allSettled([writing])
  await closing
  expect(disk.calls.findLast((call) => call === 'open' || call === 'close')).toBe('close')
})

test('the need for a reopening is checked only once per write buffer', async () => {
  const disk = new MemoryDisk()
  const needsReopening = (disk.engine.needsReopening = vi.fn(async () => false))
  const database = await disk.openDatabase({ writeBufferBytes: 500 })
  // Each value has 8 bytes.
  for (let count = 0; count < 100; count++) await write(database)
  expect(needsReopening).toHaveBeenCalledOnce()
})

test('no reopening starts after close', async () => {
  const { disk, database } = await openDue()
  await Promise.allSettled([write(database), database.close()])
  expect(disk.calls).not.toContain('open')
})

test('a write does not wait for a compaction in order to reopen the engine', async () => {
  const { disk, database } = await openDue()
  const resume = disk.pauseNext('compact')
  let rewriting = Promise.resolve()
  disk.engine.needsReopening = async () => {
    rewriting = database.rewrite()
    await idle()
    return true
  }
  const writing = write(database)
  await idle()
  expect(await isPending(writing)).toBe(false)
  resume()
  await rewriting
  disk.engine.needsReopening = async () => true
  expect(await disk.callsOf(() => write(database))).toContain('open')
})

test.each(['compact', 'close', 'open'])(
  'all writes fail after the step "%s" of a reopening has failed',
  async (step) => {
    const { disk, database } = await openDue()
    disk.failNext(step)
    const failure = { code: 'IO_FAILED', message: expect.stringContaining('input/output error') }
    await expect(write(database)).rejects.toMatchObject(failure)
    await expect(write(database)).rejects.toMatchObject(failure)
    expect(disk.calls).not.toContain('write')
  },
)
