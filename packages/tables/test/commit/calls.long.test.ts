/** Tests batching, fairness, timeouts and shutdown. */
import { setImmediate, setTimeout } from 'node:timers/promises'
import { ClientError, Code, type EtcdClient, type Txn } from '@coracle/etcd-client'
import { until } from '@coracle/tooling-test-support'
import { expect, test, vi } from 'vitest'
import { deferred } from '../../src/base/waiting.ts'
import { type OpenDatabase, queue, table } from '../../src/index.ts'
import { useServer } from '../support/server.ts'

const server = useServer()
const TABLES = { counts: table<number>(), jobs: queue<string>() }
type Db = OpenDatabase<typeof TABLES>

const LOST = new ClientError({ code: Code.UNAVAILABLE, message: 'lost' }, { outcome: 'unknown' })
const isWrite = ({ success = [] }: Txn): boolean => success.some((each) => !('get' in each))

function increment(db: Db, key: string, meanwhile?: () => Promise<unknown>): Promise<void> {
  return db.transaction(async ({ counts }) => {
    const count = (await counts.get(key)) ?? 0
    await meanwhile?.()
    counts.put(key, count + 1)
  })
}

const read = (db: Db, key: string) => db.read(({ counts }) => counts.get(key))

/** Opens a database whose write requests are intercepted by `send`. */
function openSending(send: EtcdClient['txn']): Db {
  return server.open(TABLES, {
    txn: (txn, options) => (isWrite(txn) ? send : server.etcd.txn)(txn, options),
  })
}

test('batches requests from concurrent transactions', async () => {
  const txn = vi.fn(server.etcd.txn)
  const db = server.open(TABLES, { txn })
  await Promise.all(Array.from({ length: 100 }, (_, at) => increment(db, `k${at}`)))
  // Expect about two requests (one read and one commit). The limit is higher because a slow machine
  // may use several batches.
  expect(txn.mock.calls.length).toBeLessThan(10)
})

test('a slow transaction does not block other transactions', async () => {
  const db = server.open(TABLES)
  const gate = deferred()
  const wait = vi.fn(() => gate.promise)
  const slow = [increment(db, 'a', wait), increment(db, 'b', wait)]
  await increment(db, 'b')
  gate.resolve()
  await Promise.all(slow)
  expect([await read(db, 'a'), await read(db, 'b'), wait.mock.calls.length]).toEqual([1, 2, 3])
})

test.for(['same', 'another'])(
  'fast transactions do not starve a slow transaction (process: %s)',
  async (which) => {
    const db = server.open(TABLES)
    const rival = which === 'another' ? server.open(TABLES) : db
    const stop = new AbortController()
    let quick = 0
    const load = async (): Promise<void> => {
      for (; !stop.signal.aborted; quick++) await increment(rival, 'hot')
    }
    const slow = increment(db, 'hot', async () => {
      for (let turns = 0; turns < 50; turns++) await setImmediate()
    })
    await Promise.all([load(), load(), slow.finally(() => stop.abort())])
    expect(await read(db, 'hot')).toBe(quick + 1)
  },
)

test("a slow transaction's advisory lock blocks writes only to the rows it read", async () => {
  const [db, rival] = [server.open(TABLES), server.open(TABLES)]
  const countReservations = async () =>
    (await server.etcd.range({ prefix: 'db/.reservations/' })).count
  let blocked: Promise<void> | undefined
  await increment(db, 'hot', async () => {
    if ((await countReservations()) === 0) return await increment(rival, 'hot')
    blocked ??= rival.transaction(({ counts }) => counts.put('hot', -1))
    for (let count = 0; count < 5; count++) await increment(rival, 'other')
  })
  await blocked
  expect([await read(db, 'hot'), await read(db, 'other')]).toEqual([-1, 5])
  await until(async () => (await countReservations()) === 0)
})

test.for(['same', 'other'])(
  'slow transactions do not starve a fast transaction (process: %s)',
  async (which) => {
    const db = server.open(TABLES)
    const stop = new AbortController()
    let slow = 0
    const load = async (rival: Db): Promise<void> => {
      for (; !stop.signal.aborted; slow++) await increment(rival, 'hot', () => setTimeout(10))
    }
    const loads = [1, 2, 3].map(() => load(which === 'other' ? server.open(TABLES) : db))
    await until(() => slow > loads.length)
    await Promise.all([...loads, increment(db, 'hot').finally(() => stop.abort())])
    expect(await read(db, 'hot')).toBe(slow + 1)
  },
)

test.for([
  ['has no lease', '[{"from":"db/","to":"db0"}]', false],
  ['is not valid JSON', 'odd', true],
  ['lists no ranges', '[null]', true],
] as const)('a transaction ignores an advisory lock that %s', async ([, text, isLeased]) => {
  await using lease = await server.etcd.lease(600)
  await server.etcd.put('db/.reservations/odd', text, isLeased ? { lease } : {})
  const db = server.open(TABLES)
  await increment(db, 'a')
  expect(await read(db, 'a')).toBe(1)
})

test('a stale contention lock delays a commit only briefly', async () => {
  await server.etcd.put('db/.locks/turn/dead', '')
  const db = server.open(TABLES)
  await increment(db, 'a')
  expect(await read(db, 'a')).toBe(1)
})

test('retries a transaction whose snapshot revision was compacted', async () => {
  const db = server.open(TABLES)
  let attempts = 0
  const result = await db.transaction(async ({ counts }) => {
    await counts.get('a')
    if (attempts++ === 0)
      await server.etcd.compact((await server.etcd.put('db/counts/b', '5')).revision)
    return await counts.get('b').catch(() => 'caught')
  })
  expect([result, attempts]).toEqual([5, 2])
})

test('a transaction writes nothing if it times out or is aborted before committing', async () => {
  const db = server.open(TABLES)
  const gate = deferred()
  const stop = new AbortController()
  const write = (options: object) =>
    db.transaction(({ counts }) => gate.promise.then(() => counts.put('a', 1)), options)
  const aborted = write({ signal: stop.signal }).catch((error: unknown) => error)
  await expect(write({ timeoutMs: 5 })).rejects.toMatchObject({ code: 'TIMEOUT' })
  stop.abort('enough')
  expect(await aborted).toBe('enough')
  gate.resolve()
  await increment(db, 'b')
  await increment(db, 'b')
  expect(await read(db, 'a')).toBeUndefined()
})

test('a transaction rejects with OUTCOME_UNKNOWN if its commit outcome cannot be determined', async () => {
  let isFirst = true
  const db = openSending(async (txn) => {
    const outcome = await server.etcd.txn(txn)
    if (!isFirst) return outcome
    isFirst = false
    for (const lease of await server.etcd.leases.list()) await server.etcd.leases.revoke(lease)
    throw LOST
  })
  await expect(increment(db, 'a')).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' })
  await increment(db, 'a')
  for (const lease of await server.etcd.leases.list()) await server.etcd.leases.revoke(lease)
  await increment(db, 'a')
  expect(await read(db, 'a')).toBe(3)
})

test.for([true, false])(
  'detects whether a commit that returned a quota error was applied (applied: %s)',
  async (isApplied) => {
    const message = 'etcdserver: mvcc: database space exceeded'
    const db = openSending(async (txn) => {
      if (isApplied) await server.etcd.txn(txn)
      throw new ClientError({ code: Code.RESOURCE_EXHAUSTED, message }, { outcome: 'unknown' })
    })
    if (isApplied) await increment(db, 'a')
    else await expect(increment(db, 'a')).rejects.toMatchObject({ message, outcome: 'not-applied' })
  },
)

test('a live query does not miss changes when its consumer is slow', async () => {
  const db = server.open(TABLES)
  const follow = (key: string) => db.watch(({ counts }) => counts.get(key))[Symbol.asyncIterator]()
  const [a, b, c] = [follow('a'), follow('b'), follow('c')]
  await Promise.all([a.next(), b.next(), c.next()])
  await Promise.all(['a', 'b', 'c'].map((key) => increment(db, key)))
  await server.etcd.compact((await server.etcd.put('other', '')).revision)
  expect((await a.next()).value).toBe(1)
  await Promise.all([a.next(), increment(db, 'a')])
  // The watch event for `b` arrived while the application was not iterating over that live query.
  expect([(await b.next()).value, (await c.next()).value]).toEqual([1, 1])
})

test('close() waits for in-flight transactions and job handlers', async () => {
  const db = server.open(TABLES)
  await db.transaction(({ jobs }) => jobs.add('long'))
  const started = deferred()
  const working = db.work('jobs', async (_, { signal }) => {
    started.resolve()
    await until(() => signal.aborted)
    await increment(db, 'cleaned')
    signal.throwIfAborted()
  })
  await started.promise
  await Promise.all([increment(db, 'a'), db.close(), working])
  await expect(increment(db, 'a')).rejects.toMatchObject({ code: 'CLOSED' })
  const left = await server
    .open(TABLES)
    .read(async ({ counts, jobs }) => [await counts.list(), await jobs.list()])
  expect(left).toMatchObject([
    [{ key: 'a' }, { key: 'cleaned' }],
    [{ payload: 'long', attempts: 0 }],
  ])
  expect([await server.etcd.leases.list(), server.reported]).toEqual([[], []])
})

test('a worker still runs a job if the response to its claim request is lost', async () => {
  let isLost = true
  const db = openSending(async (txn) => {
    const outcome = await server.etcd.txn(txn)
    if (!isLost || !txn.success?.some((each) => 'txn' in each)) return outcome
    isLost = false
    throw LOST
  })
  await db.transaction(({ jobs }) => jobs.add('hello'))
  const handled = deferred<number>()
  const working = db.work('jobs', (_, { attempt }) => handled.resolve(attempt))
  expect(await handled.promise).toBe(1)
  await Promise.all([db.close(), working])
})

test('moves a job to the dead-letter queue after it repeatedly crashes workers', async () => {
  await server.etcd.put('db/jobs/#a0 poison', '{"id":"poison","payload":"x","attempts":2}')
  const db = server.open(TABLES)
  const handler = vi.fn()
  const working = db.work('jobs', handler, { maxAttempts: 2 })
  await until(() => server.reported.length > 0)
  expect(await db.read(({ jobs }) => jobs.listDead())).toMatchObject([
    { id: 'poison', attempts: 2 },
  ])
  expect(handler).not.toHaveBeenCalled()
  await Promise.all([db.close(), working])
})

test.for([
  ['#a0 odd', 'no JSON'],
  ['#a0 odd', '{"payload":"no id"}'],
  ['#0 no time', '{"id":"odd","payload":"x","attempts":0}'],
])('moves a malformed job to the dead-letter queue (key: %s, value: %s)', async ([key, text]) => {
  await server.etcd.put(`db/jobs/${key}`, text!)
  const db = server.open(TABLES)
  await db.transaction(({ jobs }) => jobs.add('sound'))
  const handled = deferred<string>()
  const working = [1, 2].map(() => db.work('jobs', handled.resolve))
  expect(await Promise.race([handled.promise, ...working])).toBe('sound')
  expect(await db.read(({ jobs }) => jobs.listDead())).toMatchObject([
    { payload: text, attempts: 0, error: expect.stringContaining(`db/jobs/${key}`) },
  ])
  await Promise.all([db.close(), ...working])
  expect(server.reported).toMatchObject([{ cause: { code: 'UNREADABLE' } }])
})

test.for<[string, unknown]>([
  ['has no prototype', Object.create(null)],
  ['has no message', Object.assign(new Error('gone'), { message: undefined })],
])('records a job failure even if the thrown value %s', async ([, error]) => {
  const db = server.open(TABLES)
  await db.transaction(({ jobs }) => jobs.add('odd'))
  const working = db.work('jobs', () => Promise.reject(error), { maxAttempts: 1 })
  await until(() => server.reported.length > 0)
  await Promise.all([db.close(), working])
  expect(server.reported.map(({ cause }) => cause === error)).toEqual([true])
})

test('rejects a job that is too close to the request size limit', async () => {
  const add = server.open(TABLES).transaction(({ jobs }) => jobs.add('x'.repeat(1_571_000)))
  await expect(add).rejects.toMatchObject({ code: 'TOO_LARGE' })
})
