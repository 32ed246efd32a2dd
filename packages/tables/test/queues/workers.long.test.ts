/**
 * Tests that other jobs are unaffected when a job hangs, loses its lease or crashes the process.
 */
import { until } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { queue } from '../../src/index.ts'
import { range } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

const TABLES = { jobs: queue<string>(), others: queue<string>() }
const NEVER = new Promise<void>(() => {})

test('a worker resumes after an outage without waiting for a long-running handler', async () => {
  const { open, clock } = await startBench()
  const db = open(TABLES)
  const started: string[] = []
  await db.transaction(({ jobs }) => jobs.add('long'))
  const working = db.work('jobs', (name) => (started.push(name), name === 'long' ? NEVER : null), {
    concurrency: 2,
    ttl: 3,
  })
  await until(() => started.length === 1)
  db.link.reach = 'refused'
  await clock.sleep(5_000)
  db.link.reach = 'open'
  await db.transaction(({ jobs }) => range(3).forEach(() => jobs.add('short')))
  await clock.sleep(1_000)
  expect(started).toEqual(['long', 'short', 'short', 'short'])
  await Promise.all([db.close({ timeoutMs: 0 }), working])
})

test('counts a job attempt as failed if the worker loses its lease', async () => {
  const { open, cluster, reported } = await startBench()
  const db = open(TABLES)
  const { client } = cluster.admin
  const attempts: number[] = []
  await db.transaction(({ jobs }) => jobs.add('report'))
  const working = db.work(
    'jobs',
    async (_, { attempt, signal }) => {
      attempts.push(attempt)
      await client.leases.revoke(
        (await client.range({ prefix: 'db/jobs.claims/' })).pairs[0]!.lease,
      )
      await until(() => signal.aborted)
      signal.throwIfAborted()
    },
    { ttl: 2, maxAttempts: 3, backoffMs: 10 },
  )
  await until(() => reported.length === 3 || attempts.length > 3)
  expect(attempts).toEqual([1, 2, 3])
  expect(reported[2]).toContain('was moved to the dead-letter queue after attempt 3')
  await Promise.all([db.close(), working])
})

test('a poison job does not cause healthy jobs to be dead-lettered', async () => {
  const { open, clock } = await startBench()
  const admin = open(TABLES)
  const done: string[] = []
  await admin.transaction(({ jobs, others }) =>
    range(10).forEach((at) => (at < 5 ? jobs : others).add(at === 2 ? 'poison' : 'sound')),
  )
  const listDead = () =>
    admin.read(async ({ jobs, others }) => [await jobs.listDead(), await others.listDead()].flat())
  while (done.length < 9 || (await listDead()).length === 0) {
    const db = open(TABLES)
    const handle = async (name: string): Promise<void> => {
      await clock.sleep(name === 'poison' ? 50 : 100)
      db.link.isAlive &&= name !== 'poison'
      if (db.link.isAlive) done.push(name)
      else await NEVER
    }
    for (const name of ['jobs', 'others'] as const)
      db.work(name, handle, { concurrency: 10, maxAttempts: 3, ttl: 2 }).catch(expect.unreachable)
    await until(
      async () =>
        !db.link.isAlive ||
        (
          await admin.read(async ({ jobs, others }) =>
            [await jobs.list(), await others.list()].flat(),
          )
        ).length === 0,
    )
    if (db.link.isAlive) break
  }
  expect(await listDead()).toMatchObject([{ payload: 'poison', attempts: 3 }])
  expect(done).toHaveLength(9)
})

test('a hanging job delays crash recovery of other jobs by at most one minute', async () => {
  const { open, clock } = await startBench()
  const [crashed, db] = [open(TABLES), open(TABLES)]
  const started: string[] = []
  const handle = (name: string) => (started.push(name), NEVER)
  await db.transaction(({ jobs }) => ['a', 'b'].forEach((name) => jobs.add(name)))
  crashed.work('jobs', handle, { concurrency: 2, ttl: 2 }).catch(expect.unreachable)
  await until(() => started.length === 2)
  crashed.link.isAlive = false
  const working = db.work('jobs', handle, { concurrency: 3 })
  await clock.sleep(10_000)
  await db.transaction(({ jobs }) => jobs.add('new'))
  await clock.sleep(10_000)
  expect(started.slice(2)).toEqual(['a', 'new'])
  await clock.sleep(60_000)
  expect(started.slice(2)).toEqual(['a', 'new', 'b'])
  await Promise.all([db.close({ timeoutMs: 0 }), working])
})

test('retries failed jobs concurrently if they did not crash the worker', async () => {
  const { open, clock } = await startBench()
  const db = open(TABLES)
  let retried = 0
  await db.transaction(({ jobs }) => range(3).forEach(() => jobs.add('job')))
  const working = db.work(
    'jobs',
    async (_, { attempt }) => {
      if (attempt === 1) throw new Error('not yet')
      retried++
      await until(() => retried === 3)
    },
    { concurrency: 3, backoffMs: 0 },
  )
  await clock.sleep(1_000)
  expect(retried).toBe(3)
  await Promise.all([db.close(), working])
})
