/** Tests the RocksDB adapter with a mock binding. rocksdb.long.test.ts uses the real binding. */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { levelStorage } from '../src/index.ts'
import { RocksDbEngine } from '../src/rocksdb-engine.ts'
import { entries, idle, readSnapshot, writeSnapshot } from './memory-disk.ts'
import { RocksDbStandIn } from './rocksdb-stand-in.ts'

let location = ''
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return () => rm(location, { recursive: true })
})

/** An empty database that cannot be synced. */
class RocksDatabase {
  static open = () => new RocksDatabase()
  getBinary(): void {}
  getRange = () => []
  async transaction(): Promise<void> {}
  async syncWal(): Promise<void> {
    throw new Error('cannot sync')
  }
  close(): void {}
}
const rocksdb = { RocksDatabase, tryFileLock: () => 1, fileLockRelease() {} }

test('a write waits for the sync of the write-ahead log', async () => {
  await expect(levelStorage({ location, rocksdb }).load()).rejects.toThrow('cannot sync')
})

test('rejects a locked directory', async () => {
  const storage = levelStorage({ location, rocksdb: { ...rocksdb, tryFileLock: () => 0 } })
  await expect(storage.load()).rejects.toMatchObject({ code: 'LOCKED' })
})

test('rejects a directory of the other engine, or without its write-ahead log', async () => {
  await using storage = levelStorage({ location, fsync: false })
  await storage.load()
  await storage.close()
  await expect(levelStorage({ location, rocksdb }).load()).rejects.toThrow('a LevelDB database')
  await writeFile(join(location, 'IDENTITY'), '')
  await expect(levelStorage({ location }).load()).rejects.toThrow('a RocksDB database')
  for (const name of await readdir(location))
    if (name.endsWith('.log')) await rm(join(location, name))
  await expect(levelStorage({ location, rocksdb }).load()).rejects.toThrow('refers to is missing')
})

describe('with an in-memory binding', () => {
  let binding: RocksDbStandIn
  let engine: RocksDbEngine
  beforeEach(() => {
    binding = new RocksDbStandIn()
    engine = new RocksDbEngine(binding, location, 1 << 20)
  })

  const key = (byte: number): Uint8Array => Uint8Array.of(byte)
  const range = (from: number, to: number) => ({ gte: key(from), lt: key(to) })

  /** Writes the keys from 1 to `last`, with values of ten bytes. */
  function write(last: number, sync = true): Promise<void> {
    const batch = engine.batch()
    for (let byte = 1; byte <= last; byte++) batch.put(key(byte), new Uint8Array(10))
    return batch.write({ sync })
  }

  /** Makes the next sync wait until the returned function is called. */
  function pauseSync(): () => void {
    let resume = (): void => {}
    const resumed = new Promise<void>((resolve) => (resume = resolve))
    vi.spyOn(binding, 'syncWal').mockReturnValueOnce(resumed)
    return resume
  }

  test('a storage keeps its log and snapshot across a restart, and releases its resources', async () => {
    const open = vi.spyOn(binding.RocksDatabase, 'open')
    {
      await using storage = levelStorage({ location, rocksdb: binding, fsync: false })
      await storage.load()
      await storage.append(entries(1, 6))
      await storage.append(entries(4, 5, { term: 2 }))
      await writeSnapshot(storage, 100)
    }
    {
      await using storage = levelStorage({ location, rocksdb: binding, fsync: false })
      expect((await storage.load()).lastIndex).toBe(4)
      const log = await storage.entries(1, 5, { maxBytes: Infinity })
      expect(log.map(({ term }) => term)).toEqual([1, 1, 1, 2])
      expect(await readSnapshot(storage)).toBe(100)
    }
    expect(binding).toMatchObject({ isOpen: false, isLocked: false, openIterators: 0 })
    expect(open).toHaveBeenCalledWith(
      location,
      expect.objectContaining({ encoding: 'binary', keyEncoding: 'binary', noBlockCache: true }),
    )
  })

  test.each([
    [range(2, 5), [2, 3, 4]],
    [{ ...range(2, 5), limit: 2 }, [2, 3]],
    [{ ...range(2, 5), reverse: true }, [4, 3, 2]],
    [{ ...range(2, 5), reverse: true, limit: 1 }, [4]],
    [{ gte: Uint8Array.of(), lt: key(3) }, [1, 2]],
  ])('a key scan includes only its lower bound (case %#)', async (query, expected) => {
    await engine.open()
    await write(6)
    const getRange = vi.spyOn(binding, 'getRange')
    expect((await engine.keys(query).all()).map(([byte]) => byte)).toEqual(expected)
    expect(getRange.mock.calls).toMatchObject([[{ values: false }]])
  })

  test.each([
    [15, false],
    [16, true],
  ])('a scan of %i keys yields to the event loop: %s', async (count, yields) => {
    await engine.open()
    await write(count)
    let hasYielded = false
    setImmediate(() => (hasYielded = true))
    await engine.keys(range(0, 99)).all()
    expect(hasYielded).toBe(yields)
  })

  test.each([
    [2, 1_000, [2, 2, 1, 0]],
    [1_000, 30, [3, 2, 0, 0]],
    [1_000, 1, [1, 1, 1, 1]],
  ])(
    'an iterator returns up to %i rows or %i bytes at a time',
    async (size, highWaterMarkBytes, counts) => {
      await engine.open()
      await write(7)
      const iterator = engine.iterator({ ...range(2, 7), highWaterMarkBytes })
      for (const count of counts) expect(await iterator.nextv(size)).toHaveLength(count)
    },
  )

  test('a write is synced only on request', async () => {
    await engine.open()
    const syncWal = vi.spyOn(binding, 'syncWal')
    await write(1, false)
    expect(syncWal).not.toHaveBeenCalled()
  })

  test('later writes and close wait for the sync of an earlier write', async () => {
    await engine.open()
    const resume = pauseSync()
    const work = Promise.all([write(1), write(2), engine.close()])
    await idle()
    expect([binding.getBinary(Buffer.of(2)), binding.isOpen]).toEqual([undefined, true])
    resume()
    await work
    expect(binding.getBinary(Buffer.of(2))).toHaveLength(10)
    await expect(engine.get(key(1))).rejects.toThrow('the database is not open')
  })

  test('nothing is written after a failed write, and the lock is released although close fails', async () => {
    await engine.open()
    vi.spyOn(binding, 'syncWal').mockRejectedValueOnce(new Error('cannot sync'))
    await expect(write(1)).rejects.toThrow('cannot sync')
    await expect(write(2)).rejects.toThrow('cannot sync')
    expect(await engine.get(key(2))).toBeUndefined()
    vi.spyOn(binding, 'close').mockImplementation(() => {
      throw new Error('cannot close')
    })
    await expect(engine.close()).rejects.toThrow('cannot close')
    expect(binding.isLocked).toBe(false)
  })

  test('a compaction covers its range, including the lowest level', async () => {
    await engine.open()
    const compact = vi.spyOn(binding, 'compact')
    await engine.compactRange(key(2), key(5))
    expect(compact.mock.calls).toMatchObject([
      [{ start: Buffer.of(2), end: Buffer.of(5), bottommost: true }],
    ])
  })

  test.each([
    ['Corruption: block checksum mismatch', 'CORRUPT'],
    ['IO error: 000012.blob: No such file or directory', 'CORRUPT'],
    ['IO error: No space left on device', 'IO_FAILED'],
  ])('"%s" is reported as %s, and releases the lock', async (message, code) => {
    vi.spyOn(binding.RocksDatabase, 'open').mockImplementation(() => {
      throw new Error(message)
    })
    const storage = levelStorage({ location, rocksdb: binding })
    await expect(storage.load()).rejects.toMatchObject({ code, cause: { message } })
    expect(binding.isLocked).toBe(false)
  })

  test.each([
    [[], []],
    [['CURRENT', 'OPTIONS-000007'], []],
    [['CURRENT', 'OPTIONS-000007.dbtmp'], ['OPTIONS-000001']],
  ])('opening a directory with %j adds %j', async (names, added) => {
    for (const name of names) await writeFile(join(location, name), '')
    await engine.open()
    expect((await readdir(location)).sort()).toEqual([...names, ...added].sort())
    for (const name of added)
      expect(await readFile(join(location, name), 'utf8')).toContain('[DBOptions]')
  })
})
