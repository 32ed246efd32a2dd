import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { Disk, type DiskCalls, type DiskOptions, SYSTEM_CALLS } from '../src/disk.ts'
import { ALL, batchOf, smallStorage, testDirectory } from './support.ts'

/** A fake disk with configurable fsync latency. `write` reports where the fsync ran. */
function timedDisk(options: Pick<DiskOptions, 'blocking' | 'hasOwnThread'>): {
  write(syncMs: number): Promise<'event loop' | 'thread pool'>
  pass(ms: number): void
} {
  let now = 0
  let takes = 0
  const sync = (): void => {
    now += takes
  }
  const calls: DiskCalls = {
    writeSync: (_, bytes, from) => bytes.byteLength - from,
    fdatasyncSync: sync,
    write: async (_, bytes, from) => bytes.byteLength - from,
    fdatasync: async () => sync(),
    now: () => now,
  }
  const disk = new Disk({ fsync: true, ...options, calls })
  return {
    async write(syncMs) {
      takes = syncMs
      const written = disk.write(0, new Uint8Array(10), 0)
      await written
      return written === undefined ? 'event loop' : 'thread pool'
    },
    pass(ms) {
      now += ms
    },
  }
}

describe('adaptive fsync', () => {
  test('runs on the event loop while the disk is fast', async () => {
    const disk = timedDisk({ blocking: true })
    for (let i = 0; i < 100; i++) expect(await disk.write(0.4)).toBe('event loop')
  })

  test('stays on the event loop despite occasional latency spikes', async () => {
    const disk = timedDisk({ blocking: true })
    for (let i = 0; i < 100; i++) expect(await disk.write(i % 4 === 0 ? 5 : 0.2)).toBe('event loop')
  })

  test('uses the thread pool above 1 ms latency, probing on every 16th call', async () => {
    const disk = timedDisk({ blocking: true })
    for (let i = 0; i < 100; i++) await disk.write(3)
    const places = []
    for (let i = 0; i < 160; i++) places.push(await disk.write(3))
    expect(places.filter((place) => place === 'event loop')).toHaveLength(10)
    for (let i = 0; i < 100; i++) await disk.write(0.1)
    expect(await disk.write(0.1)).toBe('event loop')
  })

  test('uses the thread pool for 10 seconds after a stall', async () => {
    const disk = timedDisk({ blocking: true })
    expect(await disk.write(60)).toBe('event loop')
    for (let i = 0; i < 50; i++) expect(await disk.write(0.1)).toBe('thread pool')
    disk.pass(10_000)
    for (let i = 0; i < 100; i++) await disk.write(0.1)
    expect(await disk.write(0.1)).toBe('event loop')
  })

  test('on a thread of its own, uses the thread pool only for a very slow disk', async () => {
    const disk = timedDisk({ blocking: true, hasOwnThread: true })
    for (let i = 0; i < 200; i++)
      expect(await disk.write(i % 100 === 0 ? 100 : 10)).toBe('event loop')
    await disk.write(300)
    expect(await disk.write(1)).toBe('thread pool')
  })

  test('always uses the thread pool if blocking is false', async () => {
    const disk = timedDisk({ blocking: false })
    expect(await disk.write(0)).toBe('thread pool')
  })
})

const directory = testDirectory()

const full = Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })
const broken = Object.assign(new Error('EIO: i/o error'), { code: 'EIO' })

/** Wraps a function so that only its third call throws, as a failed fsync does. */
function failing<Arguments extends readonly unknown[], Result>(
  call: (...args: Arguments) => Result,
  error: Error,
): (...args: Arguments) => Result {
  let calls = 0
  return (...args) => {
    if (++calls === 3) throw error
    return call(...args)
  }
}

describe.each([
  [
    'a write',
    { blocking: true, calls: { writeSync: failing(SYSTEM_CALLS.writeSync, full) } },
    full,
  ],
  [
    'a sync',
    { blocking: true, calls: { fdatasyncSync: failing(SYSTEM_CALLS.fdatasyncSync, broken) } },
    broken,
  ],
  [
    'a write in the pool',
    { blocking: false, calls: { write: failing(SYSTEM_CALLS.write, full) } },
    full,
  ],
  [
    'a sync in the pool',
    { blocking: false, calls: { fdatasync: failing(SYSTEM_CALLS.fdatasync, broken) } },
    broken,
  ],
])('when %s fails', (_, options, cause) => {
  test('rejects all further writes and preserves acknowledged entries', async () => {
    // Freeze the clock so that every fsync is measured as fast.
    const calls = { now: () => 0, ...options.calls }
    const storage = smallStorage(directory.data, { fsync: true, ...options, calls })
    await storage.load()
    await storage.append(batchOf(1, 3, 1))
    await storage.append(batchOf(3, 5, 1))
    for (let again = 0; again < 3; again++)
      await expect(storage.append(batchOf(5, 7, 1))).rejects.toMatchObject({
        code: 'IO_FAILED',
        message: expect.stringContaining(directory.data),
        cause,
      })
    await expect(storage.compact({ index: 1, term: 1 })).rejects.toMatchObject({ cause })
    expect(await storage.entries(1, 5, ALL)).toHaveLength(4)
    await storage[Symbol.asyncDispose]()

    await using reopened = smallStorage(directory.data)
    // The failed record may or may not have been persisted.
    expect((await reopened.load()).lastIndex).toBeOneOf([4, 6])
  })
})

test('crash recovery rewrites the last record in case it was never synced', async () => {
  const written: number[] = []
  const calls: Partial<DiskCalls> = {
    writeSync(file, bytes, from, position) {
      written.push(position)
      return SYSTEM_CALLS.writeSync(file, bytes, from, position)
    },
  }
  const crashed = smallStorage(directory.data)
  await crashed.load()
  await crashed.append(batchOf(1, 3, 1))
  const manifest = await readFile(join(directory.data, 'manifest'))
  await crashed.append(batchOf(3, 5, 1))
  await crashed[Symbol.asyncDispose]()
  await writeFile(join(directory.data, 'manifest'), manifest)
  for (const confirmed of [1, 0]) {
    written.length = 0
    await using storage = smallStorage(directory.data, { calls })
    expect((await storage.load()).lastIndex).toBe(4)
    expect(written).toHaveLength(confirmed)
  }
})

test('handles short writes', async () => {
  for (const blocking of [true, false]) {
    const calls: Partial<DiskCalls> = {
      writeSync: (file, bytes, from, position) =>
        SYSTEM_CALLS.writeSync(file, bytes.subarray(0, from + 7), from, position),
      write: (file, bytes, from, position) =>
        SYSTEM_CALLS.write(file, bytes.subarray(0, from + 7), from, position),
    }
    await using storage = smallStorage(directory.data, { blocking, calls })
    const { lastIndex } = await storage.load()
    const batch = batchOf(lastIndex + 1, lastIndex + 4, 1)
    await storage.append(batch)
    expect(await storage.entries(lastIndex + 1, lastIndex + 4, ALL)).toEqual(batch.entries)
  }
})
