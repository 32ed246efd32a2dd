/** Tests the safeguards around the real LevelDB. system-calls.long.test.ts fails each of their steps. */
import { link, mkdtemp, readdir, readFile, rm, statfs, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { logName, logNumbers } from '../src/journal.ts'
import { LevelStorage } from '../src/level-storage.ts'
import { type LevelDb, openSafely } from '../src/leveldb/open.ts'
import { readCurrentManifest } from '../src/manifest.ts'
import { entries, isPending } from './memory-disk.ts'
import { opener } from './small-buffer.ts'

vi.mock('node:fs/promises', { spy: true })
vi.mock('../src/manifest.ts', { spy: true })

let location = ''
beforeEach(async () => {
  vi.resetAllMocks()
  location = await mkdtemp(join(tmpdir(), 'storage-level-'))
  return () => rm(location, { recursive: true })
})

const open = () => new LevelStorage(opener(location))
const newestLog = async () => join(location, logName(logNumbers(await readdir(location)).at(-1)!))

/** Returns the index of the new entry. */
async function startAndAppend(): Promise<number> {
  await using storage = open()
  const { lastIndex } = await storage.load()
  await storage.append(entries(lastIndex + 1, lastIndex + 2))
  return lastIndex + 1
}

/** A log that LevelDB cannot read has the same effect as a deleted one. */
function openWithoutLog(): Promise<LevelDb> {
  return openSafely(location, false, async (options) => {
    if (!options.errorIfExists) await rm(await newestLog())
    const database: LevelDb = new ClassicLevel(location, {
      ...options,
      keyEncoding: 'view',
      valueEncoding: 'view',
    })
    await database.open()
    return database
  })
}

describe('if LevelDB skips its log, the start fails, and the next one has every write', () => {
  const disableLinks = () => vi.mocked(link).mockRejectedValue(new Error('not supported'))
  test.each<[string, () => unknown]>([
    ['with hard links', () => {}],
    ['without hard links', disableLinks],
    [
      'without hard links or space for a copy',
      () => {
        disableLinks()
        vi.mocked(statfs).mockResolvedValue({ blocks: 1, bavail: 0, bsize: 1 } as never)
      },
    ],
    [
      'after a compaction has recorded the sequence number of the last write',
      async () => {
        const manifest = { ...(await readCurrentManifest(location))!, lastSequence: 1_000 }
        vi.mocked(readCurrentManifest)
          .mockResolvedValueOnce(manifest)
          .mockResolvedValueOnce(manifest)
      },
    ],
  ])('%s', async (_, prepare) => {
    await startAndAppend()
    await startAndAppend()
    await prepare()
    await expect(openWithoutLog()).rejects.toThrow('No data was lost')
    expect(await startAndAppend()).toBe(3)
    expect((await readdir(location)).filter((name) => name.startsWith('.'))).toEqual([])
  })
})

test('a start succeeds after a power failure has lost the first manifest', async () => {
  await writeFile(join(location, 'CURRENT'), 'MANIFEST-000001\n')
  for (const name of ['MANIFEST-000001', 'MANIFEST-000002', '000003.log'])
    await writeFile(join(location, name), '')
  expect(await startAndAppend()).toBe(1)
})

test('a start succeeds after a power failure has torn the first write', async () => {
  // The first deletion follows the first write.
  vi.mocked(rm).mockRejectedValueOnce(new Error('power failure'))
  await expect(startAndAppend()).rejects.toThrow('power failure')
  const log = await newestLog()
  await truncate(log, (await readFile(log)).length - 1)
  expect(await startAndAppend()).toBe(1)
})

test('a start after a crash keeps the messages of the previous run', async () => {
  await startAndAppend()
  await writeFile(join(location, '.owner-crashed'), '')
  await writeFile(join(location, 'LOG'), 'the cause')
  await startAndAppend()
  expect(await readFile(join(location, 'LOG.old'), 'utf8')).toBe('the cause')
})

test('a write fails once another process has deleted the owner file', async () => {
  await using storage = open()
  await storage.load()
  await rm(
    join(
      location,
      (await readdir(location)).find((name) => name.startsWith('.owner-'))!,
    ),
  )
  await expect(storage.append(entries(1, 2))).rejects.toThrow('opened by another process')
})

test("a start deletes the previous owner's file before LevelDB reads the log", async () => {
  await startAndAppend()
  await writeFile(join(location, '.owner-other'), '')
  await expect(openWithoutLog()).rejects.toThrow('No data was lost')
  expect(await readdir(location)).not.toContain('.owner-other')
})

test('a large LOG is replaced, while reads and writes continue', async () => {
  await using storage = open()
  await storage.load()
  await truncate(join(location, 'LOG'), 1 << 20)
  await storage.append(entries(1, 3, { bytes: 70_000 }))
  const appending = storage.append(entries(3, 4))
  do expect(await storage.entries(1, 3, { maxBytes: Infinity })).toHaveLength(2)
  while (await isPending(appending))
  await appending
  expect((await readFile(join(location, 'LOG'))).length).toBeLessThan(1 << 20)
})

test('a write that is queued behind a failed one fails too', async () => {
  const database = await opener(location)()
  const failing = { write: () => Promise.reject(new Error('no space')) }
  vi.spyOn(ClassicLevel.prototype, 'batch').mockReturnValueOnce(failing as never)
  const outcomes = await Promise.allSettled([database.write(() => {}), database.write(() => {})])
  await database.close()
  expect(outcomes.map(({ status }) => status)).toEqual(['rejected', 'rejected'])
})
