import { openSync, type StatsFs } from 'node:fs'
import { open, statfs } from 'node:fs/promises'
import { constants } from 'node:os'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { bootstrapMembership, ORIGIN } from '@coracle/raft-core'
import { eventually, smallVolume } from '@coracle/tooling-test-support'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { Disk, SYSTEM_CALLS } from '../src/disk.ts'
import { replaceFile, writeFully } from '../src/files.ts'
import { fileStateFiles } from '../src/index.ts'
import { ALL, batchOf, filesIn, smallStorage, testDirectory } from './support.ts'

vi.mock('node:fs', { spy: true })
vi.mock('node:fs/promises', { spy: true })
vi.mock('../src/files.ts', { spy: true })

const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
const directory = testDirectory()
afterEach(() => void vi.restoreAllMocks())

/** Creates a storage whose second append is blocked because the disk is full. */
async function onFullDisk() {
  const stop = new AbortController()
  const onSpace = vi.fn()
  const onFull = vi.fn(() => onSpace)
  const waitForSpace = { onFull, signal: stop.signal, retryMs: 1 }
  const storage = smallStorage(directory.data, { waitForSpace, onError() {} })
  await storage.load()
  const allocate = vi.spyOn(Disk.prototype, 'allocate').mockRejectedValue(full)
  await storage.append(batchOf(1, 2, 1, 3_000))
  const appending = storage.append(batchOf(2, 3, 1, 3_000))
  await eventually(() => expect(onFull).toHaveBeenCalledTimes(2))
  return { storage, appending, onSpace, stop, makeSpace: () => allocate.mockRestore() }
}

test('an append waits for disk space without blocking reads', async () => {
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

test('aborting the signal fails a waiting append with the original error', async () => {
  const { storage, appending, stop } = await onFullDisk()
  stop.abort()
  await expect(appending).rejects.toThrow('no space left on device')
  await storage[Symbol.asyncDispose]()
})

test('retries ENOSPC when writing to an already allocated segment', async () => {
  const writeSync = vi.fn(SYSTEM_CALLS.writeSync)
  const onFull = (): (() => void) => {
    writeSync.mockReset()
    return () => {}
  }
  const waitForSpace = { onFull, signal: new AbortController().signal, retryMs: 1 }
  await using storage = smallStorage(directory.data, { waitForSpace, calls: { writeSync } })
  await storage.load()
  writeSync.mockImplementation(() => {
    throw full
  })
  await storage.append(batchOf(1, 2, 1))
  expect(await storage.entries(1, 2, ALL)).toEqual(batchOf(1, 2, 1).entries)
})

test.each([
  { recordBytes: 1 << 20, freeBytes: 2 ** 33, isReserved: false },
  { recordBytes: 1 << 20, freeBytes: 2 ** 30, isReserved: true },
  { recordBytes: 1 << 16, freeBytes: 2 ** 33, isReserved: true },
])(
  'skips preallocation only for large records with ample space ($recordBytes bytes, $freeBytes free, preallocated: $isReserved)',
  async ({ recordBytes, freeBytes, isReserved }) => {
    vi.mocked(statfs).mockResolvedValue({ bavail: freeBytes, bsize: 1 } as StatsFs)
    const sizes = { firstBytes: 8 * recordBytes, bytes: 8 * recordBytes }
    const storage = smallStorage(directory.data, { sizes })
    await storage.load()
    const allocate = vi.spyOn(Disk.prototype, 'allocate')
    for (let index = 1; index <= 9; index++)
      await storage.append(batchOf(index, index + 1, 1, recordBytes))
    await storage[Symbol.asyncDispose]()
    expect(allocate).toHaveBeenCalledTimes(isReserved ? 1 : 0)
    await using reopened = smallStorage(directory.data)
    expect(await reopened.load()).toMatchObject({ lastIndex: 9 })
  },
)

test.each(['EMFILE', 'ENFILE'])('%s during background preallocation is not fatal', async (code) => {
  const onError = vi.fn()
  await using storage = smallStorage(directory.data, { onError })
  await storage.load()
  vi.mocked(open).mockRejectedValueOnce(Object.assign(new Error('too many open files'), { code }))
  await storage.append(batchOf(1, 2, 1, 3_000))
  await eventually(() => expect(onError).toHaveBeenCalled())
  await storage.append(batchOf(2, 3, 1, 3_000))
  expect(await storage.entries(1, 3, ALL)).toHaveLength(2)
})

test.each(['ENOSPC', 'EMFILE', 'ENFILE'])(
  'log, snapshot and state file operations retry after %s',
  async (code) => {
    const shortage = Object.assign(new Error('a shortage'), { code })
    const onFull = vi.fn(() => () => {})
    const waitForSpace = { onFull, signal: new AbortController().signal, retryMs: 1 }
    await using storage = smallStorage(directory.data, { waitForSpace })
    await using files = fileStateFiles({ location: `${directory.root}/state`, waitForSpace })
    await Promise.all([storage.load(), files.names()])
    const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
    const content = Buffer.from('content')
    const steps = [
      () => storage.writeSnapshot(meta, Readable.from([content])),
      async () => expect(await buffer((await storage.readSnapshot())!.chunks)).toEqual(content),
      () => files.write('file', Readable.from([content])),
      () => storage.append(batchOf(1, 2, 1, 5_000)),
    ]
    for (const step of steps) {
      vi.mocked(open).mockRejectedValueOnce(shortage)
      await step()
    }
    expect(onFull).toHaveBeenCalledTimes(steps.length)
    vi.mocked(openSync).mockImplementationOnce(() => {
      throw shortage
    })
    expect(Buffer.from(await files.read('file', 0, Infinity))).toEqual(content)
  },
)

test('a snapshot whose manifest does not fit is deleted', async () => {
  await using storage = smallStorage(directory.data)
  await storage.load()
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  vi.mocked(replaceFile).mockRejectedValueOnce(full)
  const writing = storage.writeSnapshot(meta, Readable.from([Buffer.alloc(10)]))
  await expect(writing).rejects.toMatchObject({ cause: full })
  expect(await filesIn(directory.data)).toEqual(['log-1', 'manifest'])
})

test('a disposable snapshot reserves the space that its replacement needs', async () => {
  await using storage = smallStorage(directory.data)
  await storage.load()
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await storage.writeSnapshot(meta, Readable.from([Buffer.alloc(10)]), { isDisposable: true })
  const used = smallVolume(directory.data, 1 << 20).space()
  const volume = smallVolume(directory.data, used.blocks - used.bavail)
  const replace = vi.mocked(replaceFile).mockImplementationOnce(async (...args) => {
    volume.checkFits(4_096)
    await replace(...args)
  })
  await storage.writeSnapshot(meta, Readable.from([]))
  expect(await filesIn(directory.data)).toEqual([
    '.checksum-2-0-0-0',
    'log-1',
    'manifest',
    'snapshot-2',
  ])
})

test.each([
  {
    cause: 'little free space',
    inject: () =>
      vi
        .mocked(statfs)
        .mockResolvedValue({ blocks: 2 ** 30, bavail: 4 << 20, bsize: 1 } as StatsFs),
  },
  { cause: 'a failed write', inject: () => vi.mocked(writeFully).mockRejectedValueOnce(full) },
])('a disposable snapshot is rejected after $cause, without waiting', async ({ inject }) => {
  const onFull = vi.fn(() => () => {})
  const waitForSpace = { onFull, signal: new AbortController().signal, retryMs: 1 }
  await using storage = smallStorage(directory.data, { waitForSpace })
  await storage.load()
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  const write = (bytes: number, isDisposable: boolean) =>
    storage.writeSnapshot(meta, Readable.from([Buffer.alloc(bytes)]), { isDisposable })
  await write(10, true)

  onTestFinished(() => void vi.mocked(statfs).mockReset())
  inject()
  await expect(write(3 << 20, true)).rejects.toMatchObject({ cause: { code: 'ENOSPC' } })
  expect(onFull).not.toHaveBeenCalled()
  await storage.dropUnfinished()
  const snapshots = (await filesIn(directory.data)).filter((name) => name.startsWith('snapshot-'))
  expect(snapshots).toEqual(['snapshot-1'])
  expect(await buffer((await storage.readSnapshot())!.chunks)).toHaveLength(10)
  await storage.append(batchOf(1, 2, 1))
  expect(await storage.entries(1, 2, ALL)).toHaveLength(1)

  // A snapshot from the leader may use the reserve.
  await write(3 << 20, false)
})

test('a snapshot that exceeds a quota is deleted, although the error has no code', async (context) => {
  context.skip(process.platform === 'win32', 'Windows has no EDQUOT')
  await using storage = smallStorage(directory.data)
  await storage.load()
  const cause = Object.assign(new Error('unknown error'), { errno: -constants.errno.EDQUOT })
  vi.mocked(writeFully).mockRejectedValueOnce(cause)
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  const writing = storage.writeSnapshot(meta, Readable.from([Buffer.of(7)]))
  await expect(writing).rejects.toMatchObject({ cause })
  expect(await filesIn(directory.data)).not.toContain('snapshot-1')
})
