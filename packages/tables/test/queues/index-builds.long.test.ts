/** Tests jobs that need an index while it is being built. */
import { until } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { JobError, queue, table } from '../../src/index.ts'
import { IndexBackoff } from '../../src/queues/failures.ts'
import { startBench } from '../support/virtual.ts'

const OLD = { users: table<{ name: string }>(), jobs: queue<string>() }
const NEW = { ...OLD, users: table({ indexes: { byName: { on: ['name'] } } }) }

/** Stores a row and two jobs. `blockBuild` takes the backfill's lock, and returns its release. */
async function start() {
  const bench = await startBench()
  const old = bench.open(OLD)
  await old.transaction(({ users, jobs }) => {
    users.put('1', { name: 'ada' })
    jobs.add('indexed')
    jobs.add('plain')
  })
  const blockBuild = async () => {
    const { client } = bench.cluster.admin
    const key = 'db/.locks/users.byName/1'
    await client.put(key, '')
    return () => client.delete(key)
  }
  return { ...bench, old, blockBuild }
}

test.each<[string, boolean, (error: unknown) => unknown]>([
  ['a new index', false, (error) => error],
  ['a new index, and wraps the error,', false, (cause) => new Error('no user', { cause })],
  ['an index that is being rebuilt', true, (error) => error],
])('a job that queries %s keeps its attempts', async (_, isRebuilt, wrap) => {
  const { open, old, clock, reported, blockBuild } = await start()
  let release = isRebuilt ? null : await blockBuild()
  const db = open(NEW, { timeoutMs: 500 })
  if (release === null) {
    await db.ready()
    release = await blockBuild()
    await old.dropIndex('users.byName')
  }
  const done: string[] = []
  let calls = 0
  const query = () => db.read(({ users }) => users.byName.get('ada'))
  const working = db.work(
    'jobs',
    async (name, { attempt }) => {
      calls++
      if (name === 'indexed') await query().catch((error: unknown) => Promise.reject(wrap(error)))
      done.push(`${name} ${attempt}`)
    },
    { maxAttempts: 1, backoffMs: 0 },
  )
  await clock.sleep(5_000)
  expect(done).toEqual(['plain 1'])
  expect(calls).toBeLessThan(8)
  await release()
  await until('both jobs are done', () => done.length === 2)
  expect(done[1]).toBe('indexed 1')
  expect(reported.filter((message) => message.includes('job'))).toEqual([
    'db/: jobs of jobs are postponed until an index is ready',
  ])
  await Promise.all([db.close(), working])
})

test('jobs back off while an index is built, and the metrics count them', async () => {
  const { open, clock, blockBuild } = await start()
  const release = await blockBuild()
  const db = open(NEW)
  const startedAt: number[] = []
  let isDone = false
  const working = db.work('jobs', async (name) => {
    if (name === 'plain') return
    startedAt.push(clock.now)
    await db.read(({ users }) => users.byName.get('ada'))
    isDone = true
  })
  await clock.sleep(200_000)
  const seconds = startedAt.slice(1).map((time, at) => (time - startedAt[at]!) / 1_000)
  expect(seconds.map((each) => Math.round(Math.log2(each)))).toEqual([0, 0, 1, 2, 3, 4, 5, 6, 6])
  expect(seconds.at(-1)).toBeCloseTo(60, 0)
  expect(await db.metrics()).toContain('queue="jobs",outcome="postponed"} 10\n')
  await release()
  await clock.sleep(61_000)
  expect(isDone).toBe(true)
  await Promise.all([db.close(), working])
})

test('the backoff for an index is at least backoffMs, and starts again for a later build', () => {
  const backoff = new IndexBackoff(5_000)
  const delays = [0, 40_000, 80_000, 600_000].map((now) => backoff.nextDelayMs(now))
  expect(delays).toEqual([5_000, 40_000, 60_000, 5_000])
  expect(new IndexBackoff(90_000).nextDelayMs(0)).toBe(90_000)
})

test('a JobError counts as an attempt even if an unfinished index caused it', async () => {
  const { open, clock, blockBuild } = await start()
  await blockBuild()
  const db = open(NEW)
  const giveUp = (cause: unknown) => Promise.reject(new JobError('no', { retry: false, cause }))
  const working = db.work('jobs', () => db.read(({ users }) => users.byName.get('a')).catch(giveUp))
  await clock.sleep(1_000)
  expect(await db.read(({ jobs }) => jobs.listDead())).toHaveLength(2)
  await Promise.all([db.close(), working])
})

test('a job does not wait for an index whose build has failed', async () => {
  const { open, old, clock } = await start()
  await old.transaction(({ users }) => ['8', '9'].forEach((id) => users.put(id, { name: 'twin' })))
  const users = table<{ name: string }>({ indexes: { byName: { on: ['name'], unique: true } } })
  const db = open({ ...NEW, users } as typeof NEW)
  await expect(db.ready()).rejects.toMatchObject({ code: 'UNIQUE_VIOLATION' })
  const query = () => db.read((tables) => tables.users.byName.get('a'))
  const working = db.work('jobs', query, { maxAttempts: 2 })
  await clock.sleep(10_000)
  expect(await db.read(({ jobs }) => jobs.listDead())).toHaveLength(2)
  await Promise.all([db.close(), working])
})
