/** Tests the second names that protect LevelDB's write-ahead logs while it opens a database. */
import { readdirSync, renameSync } from 'node:fs'
import { link, mkdir, mkdtemp, readFile, rename, rm, statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClassicLevel } from 'classic-level'
import { beforeEach, describe, expect, test, vi } from 'vitest'
import { logName, logNumbers } from '../src/journal.ts'
import { fragmentEnd } from '../src/leveldb-log.ts'
import { KEPT_PREFIX } from '../src/leveldb/kept-logs.ts'
import { type LevelDb, openSafely } from '../src/leveldb/open.ts'
import { syncDirectory } from '../src/sync-directory.ts'
import { copyLiveDirectory } from './live-copy.ts'
import { idle } from './memory-disk.ts'

vi.mock('node:fs/promises', { spy: true })
vi.mock('../src/sync-directory.ts')

const [A, B] = [Buffer.from('a'), Buffer.from('b')]
const [OLD, NEW] = [Buffer.from('old'), Buffer.from('new')]

let location = ''
/** The file names at each completed sync of the directory. A power failure restores the last list. */
let synced: string[][] = []
beforeEach(async () => {
  vi.resetAllMocks()
  const root = await mkdtemp(join(tmpdir(), 'storage-level-'))
  location = join(root, 'data')
  await mkdir(location)
  synced = []
  vi.mocked(syncDirectory).mockImplementation(async () => {
    const names = readdirSync(location)
    await idle()
    synced.push(names)
  })
  return () => rm(root, { recursive: true })
})

const path = (name: string) => join(location, name)
const keptIn = (names: string[] = []) => names.filter((name) => name.startsWith(KEPT_PREFIX))

async function openUnprotected(options = {}): Promise<LevelDb> {
  const encodings = { keyEncoding: 'view', valueEncoding: 'view' }
  const database: LevelDb = new ClassicLevel(location, { ...options, ...encodings })
  await database.open()
  return database
}

/** Calls `beforeRecovery` just before LevelDB reads its logs. */
function open(beforeRecovery: () => unknown = () => {}): Promise<LevelDb> {
  return openSafely(location, true, async (options) => {
    if (!options.errorIfExists) await beforeRecovery()
    return await openUnprotected(options)
  })
}

async function restartAndRead(): Promise<Record<string, string>> {
  await using database = await open()
  const text = (bytes?: Uint8Array) => bytes && String(Buffer.from(bytes))
  return { a: text(await database.get(A))!, b: text(await database.get(B))! }
}

/** Leaves two logs with one write each, like a crash during a flush. Returns their paths, oldest first. */
async function writeTwoLogs(): Promise<string[]> {
  {
    await using database = await open()
    await database.batch().put(A, OLD).put(B, OLD).write()
    await database.put(B, NEW)
  }
  const number = logNumbers(readdirSync(location)).at(-1)!
  const [older, newer] = [path(logName(number)), path(logName(number + 1))]
  const bytes = await readFile(older)
  const end = fragmentEnd(bytes, 0)!
  await writeFile(older, bytes.subarray(0, end))
  await writeFile(newer, bytes.subarray(end))
  return [older, newer]
}

test.each([
  ['older', 0],
  ['newer', 1],
])('if LevelDB skips the %s of two logs, the next start has every write', async (_, position) => {
  const logs = await writeTwoLogs()
  await expect(open(() => rm(logs[position]!))).rejects.toThrow('No data was lost')
  expect(await restartAndRead()).toEqual({ a: 'old', b: 'new' })
})

test('a crash at any step of a start that skips a log loses no write', async () => {
  const [older] = await writeTwoLogs()
  const copies: string[] = []
  async function copy(): Promise<void> {
    copies.push(`${location}-${copies.length}`)
    copyLiveDirectory(location, copies.at(-1)!)
  }
  await vi.mocked(syncDirectory).withImplementation(copy, async () => {
    const opening = openSafely(location, true, async (options) => {
      await rm(older!)
      return await openUnprotected(options).finally(copy)
    })
    await expect(opening).rejects.toThrow('No data was lost')
  })
  expect(copies, 'two logs are kept, LevelDB opens, and two are put back').toHaveLength(5)
  // LevelDB would open first if the start did not wait for the logs to be put back.
  vi.mocked(rename).mockImplementation(async (from, to) => {
    if (String(from).includes(KEPT_PREFIX)) await sleep(100)
    renameSync(from, to)
  })
  for (location of copies) expect(await restartAndRead()).toEqual({ a: 'old', b: 'new' })
})

describe('a kept log that reappears does not undo a later write', () => {
  test.each<[string, (database: LevelDb) => Promise<unknown>]>([
    ['that is in the current log', async () => {}],
    ['that was flushed', (database) => database.compactRange(A, B)],
    [
      'that an older release has recovered',
      async (database) => {
        await database.close()
        await (await openUnprotected()).close()
      },
    ],
  ])('%s', async (_, afterWrite) => {
    {
      await using database = await open()
      await database.put(A, OLD)
    }
    let name = ''
    let bytes = Buffer.of()
    {
      await using database = await open(async () => {
        name = keptIn(readdirSync(location))[0]!
        bytes = await readFile(path(name))
      })
      await database.put(A, NEW)
      await afterWrite(database)
    }
    await writeFile(path(name), bytes)
    expect(await restartAndRead()).toEqual({ a: 'new' })
    expect(keptIn(readdirSync(location))).toEqual([])
  })
})

test.each([
  ['links', true],
  ['copies', false],
])(
  'kept %s are durable before LevelDB reads the logs, and their deletion before any write',
  async (_kind, hasLinks) => {
    await writeTwoLogs()
    if (!hasLinks) vi.mocked(link).mockRejectedValue(new Error('not supported'))
    vi.mocked(statfs).mockResolvedValue({ blocks: 2 ** 40, bavail: 2 ** 40, bsize: 1 } as never)
    let durable: string[] = []
    await using _ = await open(() => (durable = keptIn(synced.at(-1))))
    expect(durable).toHaveLength(2)
    expect(keptIn(synced.at(-1))).toEqual([])
  },
)
