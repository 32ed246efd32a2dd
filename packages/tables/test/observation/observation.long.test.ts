/** Tests metrics and tracing with virtual time. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { expect, onTestFinished, test } from 'vitest'
import { JobError, type OpenDatabase, queue, table, type TracedCall } from '../../src/index.ts'
import { CAPACITY, order, SMALL, TABLES as ORDERS } from '../support/overloading.ts'
import { range, toCode } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

const TABLES = {
  counters: table<number>(),
  users: table({ indexes: { byMail: { on: ['mail'], unique: true } } }),
  jobs: queue<string>(),
}

/**
 * Parses the database's metrics into an object. Each key is a metric name followed by its label
 * values, such as `calls_total read ok`.
 */
async function scrape(db: Pick<OpenDatabase, 'metrics'>): Promise<Record<string, number>> {
  const samples = (await db.metrics()).matchAll(/^coracle_tables_(\w+){database="db\/"(.*)} (.*)/gm)
  return Object.fromEntries(
    Array.from(samples, ([, name, labels = '', value]) => [
      name + labels.replaceAll(/,\w+="(.*?)"/g, ' $1'),
      Number(value),
    ]),
  )
}

const increment = (db: OpenDatabase<typeof TABLES>, within?: object): Promise<void> =>
  db.transaction(async ({ counters }) => counters.put('a', ((await counters.get('a')) ?? 0) + 1), {
    within,
  })

test('metrics count top-level calls by outcome and ignore nested calls', async () => {
  const db = (await startBench()).open(TABLES)
  const never = (): Promise<never> => new Promise(() => {})
  const stop = new AbortController()
  await db.transaction((tx) => increment(db, tx))
  await db.read(({ counters }) => counters.get('a'))
  await toCode(db.transaction(() => Promise.reject(new Error('sold out'))))
  await toCode(
    db.transaction(({ users }) => ['a', 'b'].map((key) => users.put(key, { mail: 'm' }))),
  )
  await toCode(db.read(never, { timeoutMs: 2_000 }))
  const aborted = toCode(db.transaction(never, { signal: stop.signal }))
  expect(await scrape(db)).toMatchObject({ 'calls_pending transaction': 1 })
  stop.abort()
  await aborted
  expect(await scrape(db)).toMatchObject({
    'calls_total transaction ok': 1,
    'calls_total transaction threw': 1,
    'calls_total transaction refused': 1,
    'calls_total transaction aborted': 1,
    'calls_total transaction unknown': 0,
    'calls_total read ok': 1,
    'calls_total read timeout': 1,
    'calls_pending transaction': 0,
    'call_duration_seconds_bucket read 1': 1,
    'call_duration_seconds_bucket read 2.5': 2,
    'call_duration_seconds_bucket read +Inf': 2,
    'call_duration_seconds_sum read': expect.closeTo(2, 1),
    conflicts_total: 0,
  })
})

test('metrics count transaction conflicts within a process and between processes', async () => {
  const { open } = await startBench()
  const [db, other] = [open(TABLES), open(TABLES)]
  await Promise.all(range(3).map(() => increment(db)))
  expect(await scrape(db)).toMatchObject({ conflicts_total: 2 })
  db.link.beforeCommit = () => ((db.link.beforeCommit = null), increment(other))
  await increment(db)
  expect(await scrape(db)).toMatchObject({ conflicts_total: 3, 'calls_total transaction ok': 4 })
})

test('metrics count calls rejected under overload', async () => {
  const db = (await startBench()).open(ORDERS, { ...SMALL, timeoutMs: 1_000 })
  const codes = await Promise.all(range(3 * CAPACITY).map(() => toCode(order(db))))
  const busy = codes.filter((code) => code === 'BUSY').length
  expect(busy).toBeGreaterThan(0)
  expect(await scrape(db)).toMatchObject({ 'calls_total transaction busy': busy })
})

test('metrics report queue depth, oldest job age and attempt outcomes', async () => {
  const { open, clock } = await startBench()
  const db = open(TABLES)
  await db.transaction(({ jobs }) => {
    for (const payload of ['done', 'failed', 'dead', 'hangs', 'waits']) jobs.add(payload)
  })
  const working = db.work('jobs', async (payload, { signal }) => {
    if (payload === 'failed') throw new JobError('later', { retryAfterMs: 3_600_000 })
    if (payload === 'dead') throw new JobError('never', { retry: false })
    if (payload === 'hangs')
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
  })
  await clock.sleep(5_000)
  expect(await scrape(db)).toMatchObject({
    'job_attempts_total jobs done': 1,
    'job_attempts_total jobs failed': 1,
    'job_attempts_total jobs dead': 1,
    'queue_jobs jobs waiting': 2,
    'queue_jobs jobs running': 1,
    'queue_jobs jobs dead': 1,
    'queue_overdue_seconds jobs': expect.closeTo(5, 0),
    'queue_readable jobs': 1,
  })
  await Promise.all([db.close(), working])
})

test('metrics() omits the queue gauges if the cluster does not respond', async () => {
  const { open, clock } = await startBench()
  const db = open(TABLES, { delayMs: 60_000 })
  const began = clock.now
  const samples = await scrape(db)
  expect(clock.now - began).toBeCloseTo(2_000, -2)
  expect(samples).toMatchObject({ 'queue_readable jobs': 0, 'calls_total read ok': 0 })
  expect(samples).not.toHaveProperty('queue_jobs jobs dead')
})

test('escapes the database prefix in metric labels', async () => {
  const db = (await startBench()).open({}, { prefix: 'a"\\\n/' })
  expect(await db.metrics()).toContain(String.raw`conflicts_total{database="a\"\\\n/"} 0`)
})

test("publishes trace events for each call in the caller's async context", async () => {
  const db = (await startBench()).open(TABLES)
  const request = new AsyncLocalStorage<number>()
  const requests = new Map<unknown, number | undefined>()
  const ended: object[] = []
  const listeners = {
    start: (trace: unknown) => void requests.set(trace, request.getStore()),
    asyncEnd: (trace: unknown) =>
      void ended.push({ ...(trace as TracedCall), request: requests.get(trace) }),
  }
  for (const [event, listener] of Object.entries(listeners)) {
    subscribe(`tracing:coracle.tables:${event}`, listener)
    onTestFinished(() => void unsubscribe(`tracing:coracle.tables:${event}`, listener))
  }
  await Promise.all(
    range(2).map((id) => request.run(id, () => db.transaction((tx) => increment(db, tx)))),
  )
  await toCode(db.read(() => {}, { signal: AbortSignal.abort('gone') }))
  const transaction = {
    call: 'transaction',
    database: 'db/',
    tables: new Set(['counters']),
    outcome: 'ok',
  }
  expect(ended).toMatchObject([
    { ...transaction, request: 0, conflicts: 0 },
    { ...transaction, request: 1, conflicts: 1 },
    { call: 'read', outcome: 'aborted', error: 'gone' },
  ])
})
