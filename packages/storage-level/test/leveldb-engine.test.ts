/** Tests how the engine avoids google/leveldb 320, how it detects a takeover, and when it asks to be reopened. */
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { LevelDbEngine } from '../src/leveldb/leveldb-engine.ts'
import { idle } from './memory-disk.ts'

const ALL = { gte: Buffer.of(0), lt: Buffer.of(0xff), highWaterMarkBytes: 1 << 20 }
const KEY = Buffer.of(1)
const VALUE_BYTES = 100_000
const BUFFER_BYTES = 1 << 20

let location = ''
let engine: LevelDbEngine
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  engine = new LevelDbEngine(location, BUFFER_BYTES, false)
  await engine.open()
  return async () => {
    vi.restoreAllMocks()
    await engine.close()
    await rm(location, { recursive: true })
  }
})

async function put(): Promise<Uint8Array> {
  const value = randomBytes(VALUE_BYTES)
  const batch = engine.batch()
  batch.put(KEY, value)
  await batch.write({ sync: false })
  return value
}

const compact = () => engine.compactRange(ALL.gte, ALL.lt)

describe('a compaction never keeps two versions of a key', () => {
  async function countVersionsAfterOverwrite(): Promise<number> {
    await compact()
    await put()
    await compact()
    return Math.round((await engine.approximateSize(ALL.gte, ALL.lt)) / VALUE_BYTES)
  }

  test('for an open iterator, which still returns the old version', async () => {
    const old = await put()
    const iterator = engine.iterator(ALL)
    expect(await countVersionsAfterOverwrite()).toBe(1)
    const rows = await iterator.nextv(2)
    expect(rows.map(([, value]) => Buffer.compare(value, old))).toEqual([0])
    await iterator.close()
  })

  test('for an open scan of the keys', async () => {
    await put()
    const scan = engine.keys(ALL)
    expect(await countVersionsAfterOverwrite()).toBe(1)
    expect(await scan.all()).toHaveLength(1)
  })

  test.each([put, compact])('for a get, because a $name waits for it', async (operation) => {
    let finish = (): void => {}
    const reading = new Promise<void>((resolve) => (finish = resolve))
    vi.spyOn(ClassicLevel.prototype, 'get').mockReturnValueOnce(reading)
    const write = vi.fn<() => Promise<void>>(async () => {})
    vi.spyOn(ClassicLevel.prototype, 'batch').mockReturnValueOnce({ put() {}, write } as never)
    vi.spyOn(ClassicLevel.prototype, 'compactRange').mockImplementationOnce(write)
    const work = Promise.all([engine.get(KEY), operation()])
    await idle()
    expect(write).not.toHaveBeenCalled()
    finish()
    await work
    expect(write).toHaveBeenCalledOnce()
  })
})

test('a process that fails to get the lock does not disturb the owner', async () => {
  await expect(new LevelDbEngine(location, BUFFER_BYTES, false).open()).rejects.toMatchObject({
    cause: { code: 'LEVEL_LOCKED' },
  })
  expect(() => engine.checkOwnership()).not.toThrow()
})

test.for(['.owner-', 'MANIFEST-'])(
  'no compaction starts after another process has deleted the file %s*',
  async (prefix, context) => {
    context.skip(
      process.platform === 'win32' && prefix === 'MANIFEST-',
      'Windows cannot delete the open manifest',
    )
    const compactRange = vi.spyOn(ClassicLevel.prototype, 'compactRange')
    const names = await readdir(location)
    await rm(
      join(
        location,
        names.find((name) => name.startsWith(prefix))!,
      ),
    )
    await expect(compact()).rejects.toThrow('opened by another process')
    expect(compactRange).not.toHaveBeenCalled()
  },
)

test('close waits for queued writes', async () => {
  const [, last] = await Promise.all([put(), put(), engine.close()])
  await engine.open()
  expect(Buffer.compare((await engine.get(KEY))!, last)).toBe(0)
})

test('classic-level releases a snapshot synchronously', async () => {
  const database = new ClassicLevel(join(location, 'other'))
  await database.open()
  const snapshot = database.snapshot()
  const release = vi.spyOn(snapshot as unknown as { _close(): Promise<void> }, '_close')
  const closing = snapshot.close()
  expect(release).toHaveBeenCalledOnce()
  await closing
  await database.close()
})

test('the table of a recovered log counts as recent', async () => {
  const batch = engine.batch()
  batch.put(KEY, randomBytes(0.75 * BUFFER_BYTES))
  await batch.write({ sync: false })
  await engine.close()
  await engine.open()
  expect(engine.recentTables()).toEqual({ bytes: 1 << 20, isBacklog: false })
})

test.each([
  [3, 10, false],
  [4, 10, true],
  [3, 11, true],
])('%i tables in level 0 and %i MiB in level 1 are a backlog: %s', (tables, size, isBacklog) => {
  const stats = `  0  ${tables}  20  0\n  1  5  ${size}  0\n  2  50  100  0\n`
  vi.spyOn(ClassicLevel.prototype, 'getProperty').mockReturnValue(stats)
  expect(engine.recentTables()).toEqual({ bytes: (20 + size) << 20, isBacklog })
})

test.each([
  [0.4, 0, false],
  [0.6, 2, true],
  [0.6, 3, false],
  [1.9, 3, false],
  [2.1, 3, true],
])(
  'with a LOG of %d write buffers and recent tables of %d, a reopening is due: %s',
  async (log, recent, isDue) => {
    await truncate(join(location, 'LOG'), Math.round(log * BUFFER_BYTES))
    const tables = { ...engine.recentTables(), bytes: recent * BUFFER_BYTES }
    vi.spyOn(engine, 'recentTables').mockReturnValue(tables)
    expect(await engine.needsReopening()).toBe(isDue)
  },
)
