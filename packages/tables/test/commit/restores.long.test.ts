/**
 * Tests that indexes stay correct if the database is restored or emptied while the application is
 * running.
 */
import { pretendFull } from '@coracle/test-fixtures/tables'
import { expect, test } from 'vitest'
import { queue, table } from '../../src/index.ts'
import { range, toCode } from '../support/server.ts'
import { type Bench, startBench } from '../support/virtual.ts'

const BEFORE = { users: table(), notes: table() }
const TABLES = { ...BEFORE, users: table({ indexes: { byMail: { on: ['mail'], unique: true } } }) }

/** Takes a backup, then opens a database that adds a unique index. */
async function start({ open, cluster }: Bench, mails = range(100)) {
  const old = open(BEFORE)
  await old.transaction(({ users }) => mails.forEach((mail, at) => users.put(`u${at}`, { mail })))
  const backup = await cluster.backUp()
  await old.transaction(({ users }) => users.put('u0', { mail: 'repaired' }))
  const db = open(TABLES)
  await db.ready()
  const register = (key: string, mail: unknown) =>
    toCode(db.transaction(({ users }) => users.put(key, { mail })))
  return { old, db, register, restore: () => cluster.stop().then(() => cluster.restore(backup)) }
}

test.for(['a restore', 'dropIndex'])(
  'a unique constraint is still enforced after %s removes its index',
  async (what) => {
    const bench = await startBench()
    const { old, db, register, restore } = await start(bench)
    await (what === 'a restore' ? restore() : old.dropIndex('users.byMail'))
    expect(await Promise.all([register('x', 99), register('y', 100)])).toEqual([
      'UNIQUE_VIOLATION',
      'resolved',
    ])
    expect(await db.read(({ users }) => users.byMail.list())).toHaveLength(101)
    expect(bench.reported).toEqual([expect.stringContaining('users.byMail is missing')])
  },
)

test('recreates indexes without warnings after the database is emptied', async () => {
  const bench = await startBench()
  const { db, register } = await start(bench)
  await bench.cluster.admin.reset()
  expect(await db.read(({ users }) => users.byMail.get(1))).toBeUndefined()
  await bench.cluster.admin.reset()
  expect([await register('x', 1), await register('y', 1)]).toEqual(['resolved', 'UNIQUE_VIOLATION'])
  expect(bench.reported).toEqual([])
})

test('reports unique constraint violations in a restored backup', async () => {
  const bench = await startBench()
  const { db, register, restore } = await start(bench, [1, 1])
  await restore()
  expect(await toCode(db.ready())).toBe('UNIQUE_VIOLATION')
  expect(bench.reported.at(-1)).toContain('is unique')
  expect(await register('u0', 2)).toBe('resolved')
  await db.ready()
  expect(await register('x', 1)).toBe('UNIQUE_VIOLATION')
})

test('an index rebuild waits while the storage quota is exceeded', async () => {
  const bench = await startBench()
  const { db, register, restore } = await start(bench)
  await restore()
  await db.transaction(({ notes }) => notes.put('a', 1))
  const full = await pretendFull(bench.cluster.admin.client)
  const duplicate = register('x', 99)
  await db.transaction(({ users }) => users.delete('u1'))
  await bench.clock.sleep(5_000)
  await full[Symbol.asyncDispose]()
  expect(await duplicate).toBe('UNIQUE_VIOLATION')
  expect(bench.reported[0]).toContain('space exceeded')
})

test('a slow transaction does not block an index rebuild', async () => {
  const bench = await startBench()
  const { old, db, register } = await start(bench)
  let runs = 0
  await db.transaction(async ({ users }) => {
    await users.get('u1')
    if (++runs === 1) await old.dropIndex('users.byMail')
    await bench.clock.sleep(10)
    users.put('u1', { mail: 'new' })
  })
  expect(await register('x', 'new')).toBe('UNIQUE_VIOLATION')
})

test('ready() resolves during an outage if the indexes are already built', async () => {
  const bench = await startBench()
  const { db } = await start(bench)
  db.link.reach = 'refused'
  expect(await toCode(db.ready())).toBe('resolved')
})

test.for([
  ['lower', 0],
  ['higher', 20],
] as const)(
  'a live query updates after a restore from backup (new revision: %s)',
  async ([, writes]) => {
    const bench = await startBench()
    const { old, db, restore } = await start(bench)
    const results = db.watch(({ users }) => users.get('u0'))[Symbol.asyncIterator]()
    expect((await results.next()).value).toEqual({ mail: 'repaired' })
    const next = results.next()
    await bench.clock.sleep(100)
    db.link.reach = 'refused'
    await restore()
    for (const at of range(writes)) await old.transaction(({ notes }) => notes.put('a', at))
    db.link.reach = 'open'
    expect((await next).value).toEqual({ mail: 0 })
  },
)

test('calls, live queries and workers wait during an in-place restore', async () => {
  const { clock, cluster, open, reported } = await startBench()
  const db = open({ rows: table({ indexes: { byN: { on: ['n'] } } }), jobs: queue() })
  await db.ready()
  const { client } = cluster.admin
  const { previous } = await client.put('db/.catalog', '{"format":"put-back"}', { previous: true })
  const stop = new AbortController()
  const counts = db.watch(({ rows }) => rows.byN.count())
  const calls = Promise.all([
    db.transaction(({ jobs }) => void jobs.add(1)),
    db.read(({ rows }) => rows.get('a')),
    counts[Symbol.asyncIterator]().next(),
    db.work('jobs', () => stop.abort(), { signal: stop.signal }),
  ])
  for (const call of [db.read, db.transaction])
    await expect(call(({ rows }) => rows.get('a'), { timeoutMs: 500 })).rejects.toThrow('put-back')
  await clock.sleep(1_000)
  await client.put('db/rows/a', '1')
  await client.put('db/.catalog', previous?.value ?? '')
  expect(await calls).toEqual([undefined, 1, { done: false, value: 0 }, undefined])
  expect(reported).toEqual([expect.stringContaining('waiting for an in-place restore')])
})

test('a worker reruns a job after a restore of its claim, before the next periodic scan', async () => {
  const { clock, cluster, open } = await startBench()
  const db = open({ jobs: queue() })
  await db.transaction(({ jobs }) => void jobs.add(1))
  const backups: Awaited<ReturnType<typeof cluster.backUp>>[] = []
  const stop = new AbortController()
  const handler = async (): Promise<void> => void backups.push(await cluster.backUp())
  const working = db.work('jobs', handler, { signal: stop.signal })
  await clock.sleep(1_000)
  expect(backups).toHaveLength(1)
  db.link.reach = 'refused'
  await cluster.stop()
  await cluster.restore(backups[0]!)
  db.link.reach = 'open'
  await clock.sleep(2_000)
  expect(backups).toHaveLength(2)
  stop.abort()
  await working
})
