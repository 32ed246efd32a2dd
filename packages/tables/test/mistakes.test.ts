/** A bug in one callback or handler must not lose data or affect other calls. */
import { setImmediate } from 'node:timers/promises'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { queue, table } from '../src/index.ts'
import { useServer } from './support/server.ts'

const server = useServer()
const TABLES = { counts: table<number>(), jobs: queue<string>() }

test.each([
  { reads: ['a'], hasOwnWrite: true },
  { reads: ['a', 'b'], hasOwnWrite: true },
  { reads: ['a'], hasOwnWrite: false },
])(
  'rolls back a transaction that writes after its callback has returned (%o)',
  async ({ reads, hasOwnWrite }) => {
    const db = server.open(TABLES)
    const transaction = db.transaction(({ counts }) => {
      const helper = async (): Promise<void> => {
        for (const key of reads) await counts.get(key)
        counts.put('late', 1)
      }
      helper().catch(() => {})
      if (hasOwnWrite) counts.put('early', 1)
    })
    await expect(transaction).rejects.toThrow('only until it returns')
    expect(await db.read(({ counts }) => counts.list())).toEqual([])
  },
)

test('a missing await does not hide the error thrown by the callback', async () => {
  const db = server.open(TABLES)
  await db.transaction(({ counts }) => {
    counts.list().catch(() => {})
    counts.put('a', 1)
  })
  const refusal = new Error('refused')
  const transaction = db.transaction(({ counts }) =>
    Promise.all(
      ['a', 'b'].map(async (key) => {
        if (await counts.get(key)) throw refusal
        await Promise.resolve()
        counts.put(key, 1)
      }),
    ),
  )
  await expect(transaction).rejects.toBe(refusal)
})

test('an oversized key does not fail other reads in the batch', async () => {
  const db = server.open(TABLES, {
    // Simulate the gRPC message size limit, which in-process reads do not have.
    async txn(txn, options) {
      if (JSON.stringify(txn).length > 2 ** 21) throw new Error('the message is larger than max')
      return await server.etcd.txn(txn, options)
    },
  })
  const keys = ['a', 'b'.repeat(3_000_000), ...Array.from('cdef', (char) => char.repeat(700_000))]
  const outcomes = await Promise.allSettled(
    keys.map((key) => db.read(({ counts }) => counts.get(key))),
  )
  expect(outcomes.map((each) => (each.status === 'rejected' ? each.reason.code : 'read'))).toEqual(
    keys.map((_, at) => (at === 1 ? 'TOO_LARGE' : 'read')),
  )
})

test('a worker waits for finish() even if the job handler does not await it', async () => {
  const db = server.open(TABLES)
  await db.transaction(({ jobs }) => jobs.add('hello'))
  const working = db.work(
    'jobs',
    (_, { attempt, finish }) => {
      const finishing = finish(async ({ counts }) => {
        await setImmediate()
        if (attempt === 1) throw new Error('not yet')
        counts.put('finished', attempt)
      })
      finishing.catch(() => {})
    },
    { backoffMs: 0 },
  )
  await until(async () => (await db.read(({ jobs }) => jobs.list())).length === 0)
  expect(await db.read(({ counts }) => counts.get('finished'))).toBe(2)
  await Promise.all([db.close(), working])
})

test('a query rejects a newer database format', async () => {
  await server.etcd.put('db/.catalog', '{"format":3,"indexes":[]}')
  const query = server.open(TABLES).read(({ counts }) => counts.get('a'))
  await expect(query).rejects.toMatchObject({ code: 'INCOMPATIBLE' })
})

test('an index backfill error identifies the row that contains invalid Unicode', async () => {
  await server.etcd.put('db/users/ada', JSON.stringify({ name: '\ud83d' }))
  const users = table({ indexes: { byName: { on: ['name'] } } })
  await expect(server.open({ users }).ready()).rejects.toMatchObject({
    code: 'UNREADABLE',
    message: expect.stringContaining('db/users/ada'),
  })
})
