/**
 * Checks that this version can read and modify data written by every earlier release. Do not change
 * the test data in this file, because the recorded fixtures contain it.
 */
import { join } from 'node:path'
import { ReleasedData, until } from '@coracle/tooling-test-support'
import { expect, test, vi } from 'vitest'
import { type OpenDatabase, type Key, queue, table, typed } from '../src/index.ts'
import { fetchContents } from '../src/inspection/contents.ts'
import { fetchJobs } from '../src/inspection/jobs.ts'
import { Reader } from '../src/inspection/reader.ts'
import { fetchRows } from '../src/inspection/rows.ts'
import { HOUR_MS, NOW, useSampleDirectory } from './support/key-samples.ts'
import { useServer } from './support/server.ts'

const released = new ReleasedData(join(import.meta.dirname, 'released'))
const server = useServer()
const sample = useSampleDirectory()

/** Sample primary keys, in ascending order. */
const KEYS: readonly Key[] = [
  [-1e30, -42, -0.5, 0, 1e-7, 7, [7, -1], [7, 'a b', ''], 42.5, 2 ** 53, 1e30],
  ['', '\0 !"#$%', ['a', 1], 'a/b.c', 'ключ', '\ufffd', '😀'],
].flat()
const VALUES = [null, true, -0.1, 1e21, '', '"\n\ud800鍵', [], [1, [null]], {}, { a: { b: 'c' } }]
const ROWS = KEYS.map((key, at) => ({ key, value: VALUES[at % VALUES.length] }))
/** Sample users, in the order of the `byRank` index. The last user is not indexed. */
const USERS = [
  { key: 'ada', value: { email: 'ada@example.com', isAdmin: false, rank: -1.5 } },
  { key: 7, value: { email: 'a b', isAdmin: false, rank: 10 } },
  { key: ['x', 1], value: { email: '', isAdmin: true, rank: 2 } },
  { key: 'nobody', value: { email: null } },
]
/** Enough rows for a backfill to need several commits. */
const TAGS = Array.from({ length: 60 }, (_, key) => ({ key, value: { name: `tag ${key}` } }))

const TABLES = {
  rows: table<unknown, Key>(),
  users: table({
    key: typed<Key>(),
    indexes: { byEmail: { on: ['email'], unique: true }, byRank: { on: ['isAdmin', 'rank'] } },
  }),
  tags: table<unknown, number>(),
  jobs: queue<{ fate: string }>(),
}
const INDEXED_TAGS = {
  tags: table({ key: typed<number>(), indexes: { byName: { on: ['name'], unique: true } } }),
}

type Db = OpenDatabase<typeof TABLES>

/**
 * Writes the test data and saves all keys as a fixture. A job is still running at that point, as it
 * would be after a crash.
 */
async function write(): Promise<string[]> {
  await using db = server.open(TABLES)
  await db.transaction(({ rows, users, tags }) => {
    for (const { key, value } of ROWS) rows.put(key, value)
    for (const { key, value } of USERS) users.put(key, value)
    for (const { key, value } of TAGS) tags.put(key, value)
    tags.put(TAGS.length, TAGS[0]!.value)
    rows.put('deleted', 1)
  })
  await db.transaction(({ rows }) => (rows.delete('deleted'), ['result']), {
    idempotencyKey: 'call 1',
  })
  // Leave an index partially built. The backfill stops at the last row, which has a duplicate
  // value.
  await using indexing = server.open(INDEXED_TAGS)
  await expect(indexing.ready()).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' })

  await failOnce(db, 'dead', { maxAttempts: 1 })
  await failOnce(db, 'failed', { backoffMs: HOUR_MS })
  await db.transaction(({ jobs }) => jobs.add({ fate: 'claimed' }))
  await new Promise((started, failed) => {
    db.work('jobs', async (_, { signal }) => {
      started(null)
      await until(() => signal.aborted)
    }).catch(failed)
  })
  await db.transaction(({ jobs }) => {
    jobs.add({ fate: 'waiting' }, { delayMs: 1 })
    jobs.add({ fate: 'delayed' }, { delayMs: 2 * HOUR_MS })
  })
  return await sample.save(server.etcd)
}

async function failOnce(db: Db, fate: string, options: object): Promise<void> {
  const stop = new AbortController()
  const before = server.reported.length
  await db.transaction(({ jobs }) => jobs.add({ fate }))
  const fail = () => Promise.reject(new Error('refused'))
  const working = db.work('jobs', fail, { ...options, signal: stop.signal })
  await until(() => server.reported.length > before)
  stop.abort()
  await working
}

/** Loads the fixture into an empty server and verifies it. */
async function check(): Promise<void> {
  const endLeases = await sample.load(server.etcd)
  await checkInspection()
  await using db = server.open(TABLES)
  expect(await db.transaction(() => 'ran again', { idempotencyKey: 'call 1' })).toEqual(['result'])
  await checkRows(db)
  await checkIndexes(db)
  await checkJobs(db, endLeases)
  await checkBackfill()
}

async function checkInspection(): Promise<void> {
  const reader = new Reader(server.etcd, 'db/')
  expect(await fetchContents(reader)).toMatchObject({
    tables: [
      { name: 'rows', rows: ROWS.length, obstacle: null },
      { name: 'tags', indexes: [{ name: 'byName', filledRows: expect.any(Number) }] },
      { name: 'users', indexes: [{ entries: 3 }, { entries: 3 }], obstacle: null },
    ],
    queues: [{ name: 'jobs', waiting: 3, running: 1, dead: 1 }],
  })
  const { rows } = await fetchRows(reader, { table: 'rows', values: [] })
  expect(rows.map(({ key, text }) => ({ key, value: JSON.parse(text) }))).toEqual(ROWS)
  const { jobs } = await fetchJobs(reader, { queue: 'jobs', state: 'running' })
  expect(jobs).toMatchObject([{ job: { payload: { fate: 'claimed' } } }])
}

async function checkRows(db: Db): Promise<void> {
  expect(await db.read(({ rows }) => rows.list())).toEqual(ROWS)
  await db.transaction(async ({ rows }) => {
    for (const { key, value } of ROWS) {
      expect(await rows.get(key)).toEqual(value)
      rows.put(key, 'new')
    }
  })
  expect(await db.read(({ rows }) => rows.list())).toEqual(
    KEYS.map((key) => ({ key, value: 'new' })),
  )
}

async function checkIndexes(db: Db): Promise<void> {
  const indexed = USERS.slice(0, -1)
  await db.read(async ({ users }) => {
    expect(await users.byRank.list()).toEqual(indexed)
    expect(await users.byRank.list(false, { from: 0 })).toEqual([USERS[1]])
    for (const user of indexed) expect(await users.byEmail.get(user.value.email!)).toEqual(user)
  })
  // A process that does not declare the indexes must still update them.
  await using unaware = server.open({ users: table<unknown, Key>() })
  const duplicate = unaware.transaction(({ users }) => users.put('eve', { email: 'a b' }))
  await expect(duplicate).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' })
  await unaware.transaction(({ users }) => USERS.forEach(({ key }) => users.delete(key)))
  expect((await server.etcd.range({ prefix: 'db/users' })).pairs).toEqual([])
}

async function checkJobs(db: Db, endClaims: () => Promise<unknown>): Promise<void> {
  const [live, dead] = await db.read(({ jobs }) => Promise.all([jobs.list(), jobs.listDead()]))
  expect(
    [...live, ...dead].map(({ payload, attempts, error }) => [payload, attempts, error]),
  ).toEqual([
    [{ fate: 'claimed' }, 1, undefined],
    [{ fate: 'waiting' }, 0, undefined],
    [{ fate: 'failed' }, 1, 'refused'],
    [{ fate: 'delayed' }, 0, undefined],
    [{ fate: 'dead' }, 1, 'refused'],
  ])
  /** Sets the clock, then runs a worker until the given number of jobs remains. */
  const work = async (at: number, left: number): Promise<string[]> => {
    vi.setSystemTime(at)
    const handled: string[] = []
    await using worker = server.open(TABLES)
    await Promise.race([
      worker.work('jobs', ({ fate }, { attempt }) => handled.push(`${fate} ${attempt}`)),
      until(async () => (await db.read(({ jobs }) => jobs.list())).length <= left),
    ])
    return handled
  }
  expect(await work(NOW + HOUR_MS - 1, 3)).toEqual(['waiting 1'])
  await endClaims()
  expect(await work(NOW + HOUR_MS, 1)).toEqual(['claimed 2', 'failed 2'])
  expect(await db.transaction(({ jobs }) => jobs.retry(dead[0]!.id))).toBe(true)
  expect(await work(NOW + 2 * HOUR_MS, 0)).toEqual(['dead 1', 'delayed 1'])
}

async function checkBackfill(): Promise<void> {
  await using db = server.open(INDEXED_TAGS)
  await expect(db.ready()).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' })
  await db.transaction(({ tags }) => tags.delete(TAGS.length))
  await db.ready()
  const found = await db.read(({ tags }) => tags.byName.list())
  expect(found.sort((a, b) => a.key - b.key)).toEqual(TAGS)
}

test('writes a fixture for future compatibility tests', async () => {
  const keys = await write()
  for (const kind of ['.deleted', '.filled', '.results', '.sessions', 'jobs.claims'])
    expect(
      keys.some((key) => key.startsWith(`db/${kind}/`)),
      kind,
    ).toBe(true)
  await released.maybeRecord(sample.directory, null)
  await server.etcd.delete({ prefix: '' })
  await check()
})

test.each(released.releases())(
  'reads and updates rows, indexes, jobs and idempotency records from release %s',
  async (release) => {
    await released.unpack(release, { into: sample.directory })
    await check()
  },
)
