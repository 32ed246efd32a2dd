/** Each callback must run in its caller's `AsyncLocalStorage` context. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { database, queue, table } from '../src/index.ts'
import { useServer } from './support/server.ts'

const server = useServer()
const TABLES = { counts: table<number>(), jobs: queue<string>() }
const USERS = ['ada', 'bob', 'eve']
const user = new AsyncLocalStorage<string>()

function asEach<Result>(action: (name: string) => Promise<Result>): Promise<Result[]> {
  return Promise.all(USERS.map((name) => user.run(name, action, name)))
}

test("runs a transaction callback in the caller's async context, including on retries", async () => {
  const db = server.open(TABLES)
  const seen: [string, unknown][] = []
  await asEach((name) =>
    db.transaction(async ({ counts }) => {
      seen.push([name, user.getStore()])
      counts.put('hot', ((await counts.get('hot')) ?? 0) + 1)
      seen.push([name, user.getStore()])
    }),
  )
  expect(seen.length).toBeGreaterThan(2 * USERS.length)
  expect(seen.filter(([name, stored]) => name !== stored)).toEqual([])
})

test('runs reads and live queries in the async context that created them', async () => {
  const db = server.open(TABLES)
  const query = (): unknown => user.getStore()
  expect(await asEach(() => db.read(query))).toEqual(USERS)
  const results = user.run('ada', () => db.watch(query))[Symbol.asyncIterator]()
  expect((await user.run('bob', () => results.next())).value).toBe('ada')
})

test("runs job handlers and finish callbacks in their callers' async contexts", async () => {
  const db = server.open(TABLES)
  const seen: string[] = []
  const working = user.run('worker', () =>
    db.work(
      'jobs',
      async (name, { finish }) => {
        const own = user.getStore()
        user.enterWith('of one job')
        seen.push(`${name} ${own} ${await user.run(name, () => finish(() => user.getStore()))}`)
      },
      { concurrency: USERS.length },
    ),
  )
  await asEach((name) => db.transaction(({ jobs }) => jobs.add(name)))
  await until(() => seen.length === USERS.length)
  expect(seen.sort()).toEqual(USERS.map((name) => `${name} worker ${name}`))
  await Promise.all([db.close(), working])
})

test("does not leak a caller's async context into commits or onError", async () => {
  const [commits, errors] = [new Set<unknown>(), new Set<unknown>()]
  const txn: typeof server.etcd.txn = (request, options) => {
    if (request.compare?.length) commits.add(user.getStore())
    return server.etcd.txn(request, options)
  }
  const onError = (): void => void errors.add(user.getStore())
  await using db = user.run('service', () =>
    database({ ...server.etcd, txn }, { prefix: 'db/', tables: TABLES, onError }),
  )
  await asEach((name) => db.transaction(({ jobs }) => jobs.add(name)))
  expect([...commits]).toEqual([undefined])
  const working = user.run('worker', () => db.work('jobs', () => Promise.reject(new Error('no'))))
  await until(() => errors.size > 0)
  expect([...errors]).toEqual(['service'])
  await Promise.all([db.close(), working])
})
