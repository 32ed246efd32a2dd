/** Tests that per-job cost is independent of the worker count, and that no jobs are lost. */
import type { EtcdClient } from '@coracle/etcd-client'
import { until } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { database, queue } from '../../src/index.ts'
import { range } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

const TABLES = { jobs: queue<string>() }
const NEVER = new Promise<void>(() => {})

/**
 * Returns the average cost of running a job, as the number of requests plus keys read. The queue
 * also contains one hanging job per worker.
 */
async function measure(workers: number, group: string | undefined): Promise<number> {
  const { open, clock } = await startBench()
  const producer = open(TABLES)
  let [cost, done] = [0, 0]
  const dbs = range(workers).map(() => {
    const { client } = open({}).link
    const etcd: EtcdClient = {
      ...client,
      txn: (...all) => (cost++, client.txn(...all)),
      range: (...all) =>
        client.range(...all).then((answer) => ((cost += 1 + answer.pairs.length), answer)),
    }
    return database(etcd, { prefix: 'db/', tables: TABLES, onError() {} })
  })
  await producer.transaction(({ jobs }) => range(workers).forEach(() => jobs.add('hangs')))
  const handle = (name: string) => (name === 'hangs' ? NEVER : done++)
  const working = dbs.map((db) => db.work('jobs', handle, { concurrency: 2 }))
  await clock.sleep(500)
  cost = 0
  for (const at of range(10)) {
    await producer.transaction(({ jobs }) => jobs.add('quick', { group }))
    await until(() => done > at)
  }
  const total = cost
  await Promise.all([...dbs.map((db) => db.close({ timeoutMs: 0 })), ...working])
  return total / 10
}

test.each([undefined, 'a'])(
  'per-job cost is similar for 3 and 16 workers (group: %s)',
  async (group) => {
    expect(await measure(16, group)).toBeLessThan((await measure(3, group)) * 1.5)
  },
)

test.each([1, 20])(
  'a worker immediately runs jobs that are added with a past due time (count: %i)',
  async (count) => {
    const { open, clock } = await startBench()
    const db = open(TABLES)
    const started: string[] = []
    const handle = (name: string) => (started.push(name), name === 'hangs' ? NEVER : null)
    const working = db.work('jobs', handle, { concurrency: 2 })
    await db.transaction(({ jobs }) => jobs.add('hangs'))
    await clock.sleep(100)
    await db.transaction(({ jobs }) =>
      range(count).forEach((at) => jobs.add(`${at}`, { delayMs: -1_000 })),
    )
    await clock.sleep(1_000)
    expect(started).toEqual(['hangs', ...range(count).map(String)])
    await Promise.all([db.close({ timeoutMs: 0 }), working])
  },
)

test.each([
  ['dies', 1_100],
  ['stops while a handler hangs', 50],
] as const)(
  'another worker takes over if the worker watching the queue %s (time limit: %i ms)',
  async (fate, waitMs) => {
    const { open, clock, cluster } = await startBench()
    const [producer, first, ...others] = range(4).map(() => open(TABLES))
    const stop = new AbortController()
    let done = 0
    const work = (db: typeof first, signal?: AbortSignal): void => {
      const handle = (name: string) => (name === 'hangs' ? NEVER : done++)
      db!.work('jobs', handle, { concurrency: 2, signal }).catch(expect.unreachable)
    }
    // Add jobs that never finish, so that the workers detect each other and start using the idle
    // queue.
    await producer!.transaction(({ jobs }) => range(3).forEach(() => jobs.add('hangs')))
    for (const db of [producer, first, ...others]) {
      work(db, db === first ? stop.signal : undefined)
      await clock.sleep(50)
    }
    expect((await cluster.admin.client.range({ prefix: 'db/jobs.line/' })).count).toBe(3)
    if (fate === 'dies') first!.link.isAlive = false
    else stop.abort()
    await producer!.transaction(({ jobs }) => jobs.add('quick'))
    await clock.sleep(waitMs)
    expect(done).toBe(1)
  },
)

test('enforces concurrencyPerGroup when two workers claim jobs simultaneously', async () => {
  const { open, clock } = await startBench()
  const [far, near] = [open(TABLES, { delayMs: 100 }), open(TABLES)]
  const started: string[] = []
  const work = (db: typeof far) =>
    db.work('jobs', (name) => (started.push(name), NEVER), { concurrencyPerGroup: 1 })
  await near.transaction(({ jobs }) => jobs.add('later', { group: 'a' }))
  const working = [work(far)]
  // Wait until the high-latency worker has taken its snapshot, but has not claimed the job yet.
  await clock.sleep(500)
  await near.transaction(({ jobs }) => jobs.add('earlier', { group: 'a', delayMs: -10_000 }))
  working.push(work(near))
  await clock.sleep(3_000)
  expect(started).toEqual(['earlier'])
  await Promise.all([far.close({ timeoutMs: 0 }), near.close({ timeoutMs: 0 }), ...working])
})

test('a worker does not miss a job that is added during its queue scan', async () => {
  const { open, clock } = await startBench()
  const [far, near] = [open(TABLES, { delayMs: 100 }), open(TABLES)]
  const add = (name: string) =>
    near.transaction(({ jobs }) => jobs.add(name, { key: 1, group: 'a' }))
  const started: string[] = []
  await add('cancelled')
  await near.transaction(({ jobs }) => jobs.cancel({ key: 1 }))
  const working = far.work('jobs', (name) => started.push(name))
  await clock.sleep(500)
  await add('new')
  await clock.sleep(6_000)
  expect(started).toEqual(['new'])
  await Promise.all([far.close(), working])
})

test('workers clean up stale queue metadata', async () => {
  const { open, clock, cluster } = await startBench()
  const { client } = cluster.admin
  const dbs = [open(TABLES), open(TABLES)]
  const count = async (space: string) => (await client.range({ prefix: `db/jobs.${space}` })).count
  await client.put('db/jobs.line/#a0 copied', '')
  await dbs[0]!.transaction(({ jobs }) => jobs.add('deleted'))
  const working = dbs.map((db) => db.work('jobs', () => clock.sleep(200)))
  await clock.sleep(100)
  await client.delete({ prefix: 'db/jobs/' })
  await clock.sleep(200)
  expect([await count('claims/'), await count('line/#a0')]).toEqual([0, 0])
  await Promise.all([...dbs.map((db) => db.close()), ...working])
})

test("runs a group's next job after an external tool deletes the running job", async () => {
  const { open, clock, cluster } = await startBench()
  const db = open(TABLES)
  const started: string[] = []
  await db.transaction(({ jobs }) => ['a', 'b'].forEach((name) => jobs.add(name, { group: 'g' })))
  const handle = (name: string) => (started.push(name), clock.sleep(200))
  const working = db.work('jobs', handle, { concurrency: 2, concurrencyPerGroup: 1 })
  await clock.sleep(100)
  await cluster.admin.client.delete({ prefix: 'db/jobs/!running' })
  await clock.sleep(500)
  expect(started).toEqual(['a', 'b'])
  await Promise.all([db.close(), working])
})
