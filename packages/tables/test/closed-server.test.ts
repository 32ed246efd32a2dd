/** Tests a database whose in-process server is closed first. */
import { startServer } from '@coracle/etcd-api'
import { until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { database, type Definitions, queue, table } from '../src/index.ts'
import { toCode } from './support/server.ts'

const TABLES = { users: table(), jobs: queue<string>() }
const REPORT =
  'db/: the database was closed because its in-process server closed: etcdserver: server stopped'

async function start<Tables extends Definitions>(tables: Tables) {
  const server = await startServer()
  const client = { ...server.client }
  const reported: string[] = []
  const onError = ({ message }: Error): void => void reported.push(message)
  const db = database(client, { prefix: 'db/', tables, onError })
  onTestFinished(() => db.close().then(() => server.close()))
  return { server, client, db, reported }
}

test.each(['idle', 'busy'])('a worker that is %s stops when the server closes', async (state) => {
  const { server, db, reported } = await start(TABLES)
  let hasStarted = false
  await db.transaction(({ jobs }) => jobs.add('first'))
  const working = db.work('jobs', async (_, { signal, finish }) => {
    if (state === 'idle') await finish(() => {})
    hasStarted = true
    if (state === 'busy') await new Promise((end) => signal.addEventListener('abort', end))
  })
  await until('the job has started', async () => hasStarted || null)
  await server.close()
  await working
  expect(reported.filter((message) => message === REPORT)).toHaveLength(1)
})

test('live queries close, and calls reject with CLOSED', async () => {
  const { server, db, reported } = await start(TABLES)
  const counts = db.watch(({ users }) => users.count())[Symbol.asyncIterator]()
  await counts.next()
  const next = counts.next()
  await server.close()
  expect(await next).toMatchObject({ done: true })
  expect(await toCode(db.transaction(({ users }) => users.put('a', {})))).toBe('CLOSED')
  expect(reported).toEqual([REPORT])
})

test('a commit that is in flight rejects with OUTCOME_UNKNOWN', async () => {
  const { server, client, db } = await start(TABLES)
  await db.transaction(({ users }) => users.put('a', {}))
  client.txn = async (txn, options) => {
    const outcome = await server.client.txn(txn, options)
    if (!txn.success?.some((operation) => 'put' in operation)) return outcome
    await server.close()
    return await server.client.txn({}, options)
  }
  expect(await toCode(db.transaction(({ users }) => users.put('b', {})))).toBe('OUTCOME_UNKNOWN')
})

test('a scan that waits for its lock rejects with CLOSED', async () => {
  const { server, client, db } = await start(TABLES)
  await client.put('db/.locks/.walk.fix/1', '')
  const scanned = toCode(db.each('users', { name: 'fix' }, () => {}))
  const countWaiters = async () => (await client.range({ prefix: 'db/.locks/.walk.fix/' })).count
  await until('the scan waits', async () => (await countWaiters()) === 2 || null)
  await server.close()
  expect(await scanned).toBe('CLOSED')
})
