/**
 * Backward compatibility tests for the features of storage format 2: indexes on nested fields, row
 * expiry, job deduplication, job groups, resumable scans and pagination cursors. Do not change the
 * test data in this file, because the recorded fixtures contain it.
 */
import { join } from 'node:path'
import { ReleasedData, until } from '@coracle/tooling-test-support'
import { expect, test, vi } from 'vitest'
import { JobError, type OpenDatabase, queue, table } from '../src/index.ts'
import { HOUR_MS, NOW, useSampleDirectory } from './support/key-samples.ts'
import { range, useServer } from './support/server.ts'

const released = new ReleasedData(join(import.meta.dirname, 'released', 'format-2'))
const server = useServer()
const sample = useSampleDirectory()

const USERS = [
  { key: 'ada', value: { contact: { mail: 'Ada@example.com' }, tags: ['a', 'b'] } },
  { key: 'bob', value: { contact: { mail: 'bob@example.com' }, tags: ['b'] } },
]
/** Enough rows for a scan to need several batches. */
const COUNTERS = 200

const TABLES = {
  users: table({
    indexes: {
      byMail: { on: [{ path: ['contact', 'mail'], lowerCase: true }], unique: true },
      byTag: { on: [{ path: ['tags'], each: true }] },
    },
  }),
  visits: table({ expiresAt: 'until' }),
  counters: table<number, number>(),
  jobs: queue<string>(),
}
type Db = OpenDatabase<typeof TABLES>

/**
 * Writes the test data and saves all keys as a fixture. A job is still running at that point, as it
 * would be after a crash. Returns the keys and a pagination cursor.
 */
async function write(): Promise<{ keys: string[]; cursor: string }> {
  await using db = server.open(TABLES)
  await db.transaction(({ users, visits, counters }) => {
    for (const { key, value } of USERS) users.put(key, value)
    visits.put('number', { until: NOW + HOUR_MS })
    visits.put('text', { until: new Date(NOW + 2 * HOUR_MS).toISOString() })
    visits.put('lasting', {})
    counters.put(0, 0)
  })
  await countUp(db, 'ended')
  await Promise.all(
    range(COUNTERS).map((key) => db.transaction(({ counters }) => counters.put(key, 0))),
  )
  await expect(countUp(db, 'begun', COUNTERS - 1)).rejects.toThrow('stop')

  await db.transaction(({ jobs }) => jobs.add('dead', { key: 'dead', group: 'a' }))
  await new Promise((started, failed) => {
    db.work('jobs', async (payload, { signal }) => {
      if (payload === 'dead') {
        await db.transaction(({ jobs }) => jobs.add('running', { group: 'b' }))
        throw new JobError('refused', { retry: false, cause: new Error('gone') })
      }
      started(null)
      await until(() => signal.aborted)
    }).catch(failed)
  })
  await db.transaction(async ({ jobs }) => {
    jobs.add('pending', { group: 'b', delayMs: 1 })
    await jobs.add('keyed', { key: ['k', 1], delayMs: HOUR_MS })
  })
  const { next } = await db.read(({ users }) => users.byTag.page('b', { limit: 1 }))
  return { keys: await sample.save(server.etcd), cursor: next! }
}

function countUp(db: Db, name: string, stopAt?: number): Promise<number> {
  return db.each('counters', { name, once: true }, ({ counters }, { key, value }) => {
    if (key === stopAt) throw new Error('stop')
    counters.put(key, value + 1)
  })
}

/** Loads the fixture into an empty server and verifies it. */
async function check(cursor: string): Promise<void> {
  const endLeases = await sample.load(server.etcd)
  await using db = server.open(TABLES)
  await checkIndexes(db, cursor)
  await checkScans(db)
  await checkJobs(db, endLeases)
  await checkExpiry(db)
}

async function checkIndexes(db: Db, cursor: string): Promise<void> {
  await db.read(async ({ users }) => {
    expect(await users.byMail.get('ADA@example.com')).toEqual(USERS[0])
    expect(await users.byTag.list('b')).toEqual(USERS)
    expect((await users.byTag.page('b', { cursor })).rows).toEqual([USERS[1]])
  })
  // A process that does not declare the indexes must still update them.
  await using unaware = server.open({ users: table() })
  await unaware.transaction(({ users }) => USERS.forEach(({ key }) => users.delete(key)))
  expect((await server.etcd.range({ prefix: 'db/users' })).pairs).toEqual([])
}

async function checkScans(db: Db): Promise<void> {
  const listCounts = async () =>
    new Set((await db.read(({ counters }) => counters.list())).map(({ value }) => value))
  expect(await countUp(db, 'ended')).toBe(0)
  expect(await listCounts()).toEqual(new Set([0, 1]))
  await countUp(db, 'begun')
  expect(await listCounts()).toEqual(new Set([1]))
}

async function checkJobs(db: Db, endClaims: () => Promise<unknown>): Promise<void> {
  expect(await db.read(({ jobs }) => jobs.listDead())).toMatchObject([
    { payload: 'dead', key: 'dead', group: 'a', error: 'refused', cause: 'gone', failedAt: NOW },
  ])
  await db.transaction(({ jobs }) => jobs.add('duplicate', { key: ['k', 1] }))
  await endClaims()
  vi.setSystemTime(NOW + HOUR_MS)
  const handled: string[] = []
  await using worker = server.open(TABLES)
  await Promise.race([
    worker.work('jobs', (payload, { attempt }) => handled.push(`${payload} ${attempt}`), {
      concurrencyPerGroup: 1,
    }),
    until(async () => (await db.read(({ jobs }) => jobs.count())) === 0),
  ])
  expect(handled.sort()).toEqual(['keyed 1', 'pending 1', 'running 2'])
}

async function checkExpiry(db: Db): Promise<void> {
  const listKeys = async () => (await db.read(({ visits }) => visits.list())).map(({ key }) => key)
  vi.setSystemTime(NOW + HOUR_MS + 1)
  expect(await listKeys()).toEqual(['lasting', 'text'])
  vi.setSystemTime(NOW + 2 * HOUR_MS + 1)
  // Opening a database immediately starts deleting expired rows.
  await using _ = server.open(TABLES)
  await until(async () => (await server.etcd.range({ prefix: 'db/visits' })).count === 1)
  expect(await listKeys()).toEqual(['lasting'])
}

test('writes a format 2 fixture for future compatibility tests', async () => {
  const { keys, cursor } = await write()
  const kinds = ['.walks/', 'visits._expiry/', 'jobs/!pending', 'jobs/!running', 'jobs.keys/']
  for (const kind of kinds) expect(keys.join('\n')).toContain(`db/${kind}`)
  await released.maybeRecord(sample.directory, cursor)
  await server.etcd.delete({ prefix: '' })
  await check(cursor)
})

test.each(released.releases())(
  'reads and updates format 2 data from release %s',
  async (release) => {
    await check((await released.unpack(release, { into: sample.directory })) as string)
  },
)
