/** Tests adding and cancelling jobs by deduplication key. */
import { describe, expect, test } from 'vitest'
import { queue } from '../../src/index.ts'
import { range } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

const TABLES = { jobs: queue<null>() }

/** Starts a worker whose handler always fails after one second, and adds a job. */
async function startFailing(group?: string) {
  const bench = await startBench()
  const [db, worker] = [bench.open(TABLES), bench.open(TABLES)]
  const attempts: number[] = []
  const fail = async (_: null, { attempt }: { attempt: number }) => {
    attempts.push(attempt)
    await bench.clock.sleep(1_000)
    throw new Error('down')
  }
  worker.work('jobs', fail, { maxAttempts: 2, backoffMs: 2_000, ttl: 2 }).catch(() => {})
  const add = (delayMs = 0) =>
    db.transaction(({ jobs }) => jobs.add(null, { key: 'k', group, delayMs }))
  const cancel = () => db.transaction(({ jobs }) => jobs.cancel({ key: 'k' }))
  const count = () => db.read(({ jobs }) => jobs.count())
  const id = await add()
  await bench.clock.sleep(500)
  return { ...bench, db, worker, attempts, id, add, cancel, count }
}

describe.each([undefined, 'a'])('deduplication keys (job group: %s)', (group) => {
  test("adding a duplicate of a failed job resets the existing job's attempt count", async () => {
    const { clock, add, id, attempts } = await startFailing(group)
    await clock.sleep(1_000)
    expect(await add()).toBe(id)
    await clock.sleep(10_000)
    expect(attempts).toEqual([1, 1, 2])
  })

  test('cancel({ key }) removes all waiting jobs with that key', async () => {
    const { clock, cluster, add, cancel, count } = await startFailing(group)
    await add(60_000)
    await clock.sleep(1_000)
    expect([await count(), await cancel(), await count()]).toEqual([2, true, 0])
    expect((await cluster.admin.client.range({ prefix: 'db/jobs.keys/' })).count).toBe(0)
  })

  test('cancel({ key }) returns false while a job with that key is running', async () => {
    const { add, cancel, count } = await startFailing(group)
    await add(60_000)
    expect([await cancel(), await count()]).toEqual([false, 1])
  })

  test('cancel({ key }) removes a job that was requeued from the dead-letter queue', async () => {
    const { clock, db, worker, id, add, cancel, count } = await startFailing(group)
    await clock.sleep(5_000)
    await Promise.all([worker.close(), add(60_000)])
    await db.transaction(({ jobs }) => jobs.retry(id))
    expect([await count(), await cancel(), await count()]).toEqual([2, true, 0])
  })
})

test('cancel({ key }) removes a job whose worker crashed', async () => {
  const { clock, db, worker, cancel, count } = await startFailing()
  worker.link.isAlive = false
  for (const key of [['k', 1], ['k', '!'], 'k !', 'k2'])
    await db.transaction(({ jobs }) => jobs.add(null, { key }))
  await clock.sleep(5_000)
  expect([await cancel(), await count()]).toEqual([true, 4])
})

test('one transaction can cancel many jobs by key', async () => {
  const db = (await startBench()).open(TABLES)
  const keys = range(62)
  await db.transaction(({ jobs }) => Promise.all(keys.map((key) => jobs.add(null, { key }))))
  await db.transaction(({ jobs }) => Promise.all(keys.map((key) => jobs.cancel({ key }))))
  expect(await db.read(({ jobs }) => jobs.count())).toBe(0)
})

test.each(['count', 'page'] as const)('%s() rejects group: undefined', async (verb) => {
  const db = (await startBench()).open(TABLES)
  const select = (options: object) => db.read(async ({ jobs }) => await jobs[verb](options))
  await select({})
  await expect(select({ group: undefined })).rejects.toThrow('undefined as its group')
})
