/** Outages must be reported and must not block shutdown. */
import { until } from '@coracle/test-clock'
import { expect, test } from 'vitest'
import { queue, table } from '../../src/index.ts'
import { toCode } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

const TABLES = { rows: table({ indexes: { byName: { on: ['name'] } } }), jobs: queue<string>() }

test('a connection failure at startup is reported immediately', async () => {
  const { open, reported } = await startBench()
  const db = open(TABLES, { timeoutMs: 500 })
  db.link.reach = 'refused'
  const timeout = {
    code: 'TIMEOUT',
    message: expect.stringContaining('cannot connect'),
    cause: { code: 14 },
  }
  await expect(db.transaction(({ rows }) => rows.put('a', {}))).rejects.toMatchObject(timeout)
  await expect(db.read(({ rows }) => rows.get('a'))).rejects.toMatchObject(timeout)
  expect(reported).toEqual([expect.stringMatching(/does not answer.*cannot connect/)])
})

test('reports an unresponsive cluster to onError after three seconds', async () => {
  const { open, reported, clock } = await startBench()
  const db = open(TABLES, { timeoutMs: 1_000 })
  await db.ready()
  db.link.reach = 'silent'
  await expect(db.read(({ rows }) => rows.get('a'))).rejects.toThrow('no response from the cluster')
  await clock.sleep(2_100)
  expect(reported).toEqual([expect.stringContaining('no response from the cluster for 3000 ms')])
})

test('a live query reports a long outage once and ignores a brief outage', async () => {
  const { open, reported, clock } = await startBench()
  const db = open(TABLES)
  const results = db.watch(({ rows }) => rows.get('a'))[Symbol.asyncIterator]()
  await results.next()
  const next = results.next()
  for (const [outageMs, reports] of [
    [1_000, 0],
    [60_000, 1],
  ] as const) {
    await clock.sleep(10_000)
    db.link.reach = 'refused'
    await clock.sleep(outageMs)
    db.link.reach = 'open'
    expect(reported).toHaveLength(reports)
  }
  await db.transaction(({ rows }) => rows.put('a', {}))
  expect((await next).value).toEqual({})
})

test.for([
  ['refused', 'TIMEOUT'],
  ['silent', 'OUTCOME_UNKNOWN'],
] as const)(
  "a failed commit's error code depends on the connection state (connection: %s, error: %s)",
  async ([reach, code]) => {
    const { open, clock } = await startBench()
    const db = open(TABLES)
    await db.transaction(({ rows }) => rows.put('a', {}))
    const began = clock.now
    const call = db.transaction(async ({ rows }) => {
      await rows.get('a')
      db.link.reach = reach
      rows.put('a', {})
    })
    const error: unknown = await call.catch((each: unknown) => each)
    expect(error).toMatchObject({ code, message: expect.not.stringMatching(/\bread\b/) })
    expect(clock.now - began).toBeLessThan(31_100)
  },
)

test("errors include the caller's stack trace", async () => {
  const { open } = await startBench()
  const db = open(
    { users: table({ indexes: { byMail: { on: ['mail'], unique: true } } }) },
    { timeoutMs: 500 },
  )
  const register = (key: string) => db.transaction(({ users }) => users.put(key, { mail: 'x' }))
  const lookUp = () => db.read(({ users }) => users.get('a'))
  const stackOf = (call: Promise<unknown>) => call.catch((error: Error) => error.stack)
  await register('a')
  expect(await stackOf(register('b'))).toMatch(/is unique.*at register/s)
  db.link.reach = 'refused'
  const stacks = await Promise.all([stackOf(register('b')), stackOf(lookUp())])
  expect(stacks).toEqual([
    expect.stringContaining('at register'),
    expect.stringContaining('at lookUp'),
  ])
})

test.for(['refused', 'silent'] as const)(
  'close() completes within five seconds during an outage (connection: %s)',
  async (reach) => {
    const { open, clock } = await startBench()
    const db = open(TABLES)
    let isRunning = false
    await db.transaction(({ jobs }) => jobs.add('job'))
    const working = db.work(
      'jobs',
      async (_, { signal }) => {
        isRunning = true
        await until(() => signal.aborted)
      },
      { concurrency: 2 },
    )
    await until(() => isRunning)
    db.link.reach = reach
    const calls = [
      db.transaction(({ rows }) => rows.put('a', {})),
      db.read(({ rows }) => rows.get('a')),
    ].map(toCode)
    const began = clock.now
    await Promise.all([db.close(), working])
    expect(clock.now - began).toBeLessThan(5_000)
    expect(await Promise.all(calls)).toEqual(['CLOSED', 'CLOSED'])
  },
)

test("close() releases a stuck handler's job after the close timeout", async () => {
  const { open, clock, reported } = await startBench()
  const [db, other] = [open(TABLES), open(TABLES)]
  const attempts: number[] = []
  await db.transaction(({ jobs }) => jobs.add('job'))
  const hanging = db.work('jobs', (_, { attempt }) => new Promise(() => attempts.push(attempt)), {
    ttl: 600,
  })
  await until(() => attempts.length === 1)
  const working = other.work('jobs', (_, { attempt }) => attempts.push(attempt))
  const closed = db.close()
  await clock.sleep(60_000)
  expect([attempts, reported]).toEqual([
    [1],
    [expect.stringContaining('close is waiting for job handlers')],
  ])
  const began = clock.now
  await Promise.all([db.close({ timeoutMs: 100 }), closed, hanging])
  await until(() => attempts.length === 2)
  expect(clock.now - began).toBeLessThan(500)
  expect(reported[1]).toContain('close stopped waiting')
  await Promise.all([other.close(), working])
})

test('close() can be used directly as an event listener', async () => {
  const { open } = await startBench()
  const listen = (listener: (event: 'SIGTERM') => Promise<void>) => listener('SIGTERM')
  const db = open(TABLES)
  await listen(db.close)
  expect([db.close.length, await toCode(db.read(() => {}))]).toEqual([0, 'CLOSED'])
})
