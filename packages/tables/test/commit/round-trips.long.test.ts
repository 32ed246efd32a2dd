/** Tests how many requests each transaction or query sends to a remote server. */
import type { EtcdClient, Operation } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { table, type TransactionTables, typed } from '../../src/index.ts'
import { range, toCode, useServer } from '../support/server.ts'

const tables = {
  rows: table({
    key: typed<number>(),
    schema: typed<{ owner: number; code: number }>(),
    indexes: { byOwner: { on: ['owner'] }, byCode: { on: ['code'], unique: true } },
  }),
}
type Rows = TransactionTables<typeof tables>['rows']
const server = useServer()

function classify(operations: readonly Operation[]): string {
  if (!operations.every((each) => 'get' in each)) return 'commit'
  return operations.every((each) => each.serializable) ? 'local' : 'quorum'
}

/**
 * Opens a database that records its requests. Overriding the client's read methods disables the
 * in-process fast path.
 */
async function openRemote(txn: EtcdClient['txn'] = server.etcd.txn) {
  const requests: string[] = []
  const db = server.open(tables, {
    txn(request, options) {
      requests.push(classify(request.success ?? []))
      return txn(request, options)
    },
    range(keys, options) {
      requests.push(options?.serializable ? 'local' : 'quorum')
      return server.etcd.range(keys, options)
    },
  })
  await db.ready()
  await db.transaction(({ rows }) => {
    for (const code of range(20)) rows.put(code, { owner: 1, code })
  })
  requests.length = 0
  return { db, requests }
}

test.for<[string, string, (rows: Omit<Rows, 'put' | 'delete'>) => unknown]>([
  ['get', 'quorum', (rows) => rows.get(1)],
  ['list', 'quorum', (rows) => rows.list()],
  ['page', 'quorum', (rows) => rows.page({ limit: 5, reverse: true })],
  ['count', 'quorum', (rows) => rows.count()],
  ['concurrent page and count', 'quorum', (rows) => Promise.all([rows.page(), rows.count()])],
  ['unique get', 'quorum local', (rows) => rows.byCode.get(1)],
  ['index list', 'quorum local', (rows) => rows.byOwner.list(1)],
  ['index page', 'quorum local', (rows) => rows.byOwner.page(1, { limit: 5 })],
  ['index count', 'quorum', (rows) => rows.byOwner.count(1)],
  ['count with a bound', 'quorum', (rows) => rows.count({ from: 1 })],
  ['index count with a bound', 'quorum', (rows) => rows.byOwner.count([], { from: 1 })],
])(
  'a query sends the expected requests (operation: %s, requests: %s)',
  async ([, expected, query]) => {
    const { db, requests } = await openRemote()
    const result = await db.read(({ rows }) => query(rows))
    expect(requests.join(' ')).toBe(expected)
    expect(result).toEqual(await server.open(tables).read(({ rows }) => query(rows)))
  },
)

test.for<[string, string, (rows: Rows) => unknown]>([
  [
    'an update',
    // The second read checks that the row's unchanged index entries exist.
    'quorum local commit',
    async (rows) => rows.put(1, { ...(await rows.get(1))!, owner: 2 }),
  ],
  ['an insert', 'quorum commit', (rows) => rows.put(20, { owner: 1, code: 20 })],
  ['a delete', 'quorum commit', (rows) => rows.delete(1)],
])(
  'a transaction sends the expected requests (operation: %s, requests: %s)',
  async ([, expected, callback]) => {
    const { db, requests } = await openRemote()
    await db.transaction(({ rows }) => callback(rows))
    expect(requests.join(' ')).toBe(expected)
  },
)

test('range reads are not prefetched when concurrent queries share a linearizable read', async () => {
  const { db, requests } = await openRemote()
  await Promise.all([db.read(({ rows }) => rows.count()), db.read(({ rows }) => rows.get(1))])
  expect(requests).toEqual(['quorum', 'local'])
})

test("prefetching ranges does not exceed etcd's limit on operations per request", async () => {
  const sizes: number[] = []
  const { db } = await openRemote((request, options) => {
    sizes.push(request.success!.length)
    return server.etcd.txn(request, options)
  })
  await db.transaction(({ rows }) =>
    Promise.all([rows.count(), rows.list(), ...range(125).map((key) => rows.get(key))]),
  )
  expect(Math.max(...sizes)).toBeLessThanOrEqual(128)
})

test("a local read discards prefetched ranges if the member has not applied the client's last commit", async () => {
  let revision = 0
  const { db } = await openRemote(async (request, options) => {
    if (revision === 0 || classify(request.success!) !== 'local')
      return server.etcd.txn(request, options)
    const success = request.success!.map((each) => ({ revision, ...each }))
    return { ...(await server.etcd.txn({ success }, options)), revision }
  })
  revision = (await server.etcd.range('any')).revision
  await db.transaction(({ rows }) => rows.put(20, { owner: 1, code: 20 }))
  expect(await db.read(({ rows }) => rows.byOwner.list(1), { consistency: 'local' })).toHaveLength(
    21,
  )
})

test('a rejected range does not fail a transaction that is being retried', async () => {
  let counting: Promise<unknown> | undefined
  let isArmed = false
  const { db } = await openRemote(async (request, options) => {
    if (isArmed && classify(request.success!) === 'commit') {
      isArmed = false
      await server.open(tables).transaction(({ rows }) => rows.delete(1))
      counting = toCode(db.transaction(({ rows }) => rows.count()))
    }
    if (request.success!.some((each) => 'countOnly' in each)) throw new Error('permission denied')
    return await server.etcd.txn(request, options)
  })
  isArmed = true
  const retried = toCode(db.transaction(({ rows }) => rows.put(1, { owner: 2, code: 1 })))
  expect(await retried).toBe('resolved')
  expect(await counting).toBeDefined()
})
