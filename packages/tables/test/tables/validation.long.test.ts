/**
 * Tests conflict detection. Most tests also disable one check and verify that a serializability
 * anomaly then occurs.
 */
import { type EmbeddedCluster, startCluster } from '@coracle/etcd-api'
import type { Condition, EtcdClient, Txn } from '@coracle/etcd-client'
import { virtualTime, virtualWorld } from '@coracle/test-clock'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { database, table } from '../../src/index.ts'
import { seededRandom } from '@coracle/raft-core/internal'
import {
  AUDIT,
  FILL,
  newRow,
  pretendFull,
  randomSteps,
  type Step,
} from '@coracle/test-fixtures/tables'
import { History, LOST_RESPONSE, unreliable } from '../support/history.ts'

let cluster: EmbeddedCluster
let databases = 0

beforeAll(async () => void (cluster = await startCluster({ members: 1 })))
afterAll(() => cluster.close())

type Sabotage = (etcd: EtcdClient) => EtcdClient

function rewriting(rewrite: (txn: Txn) => Txn): Sabotage {
  return (etcd) => ({ ...etcd, txn: (txn, options) => etcd.txn(rewrite(txn), options) })
}

function withoutComparing(pattern: RegExp | 'ranges'): Sabotage {
  const matches = ({ key }: Condition): boolean =>
    typeof key === 'string' ? pattern !== 'ranges' && pattern.test(key) : pattern === 'ranges'
  return rewriting((txn) => ({
    ...txn,
    compare: txn.compare?.filter((each) => !matches(each)) ?? [],
  }))
}

const isCommit = ({ success = [] }: Txn): boolean =>
  success.some((each) => 'put' in each && String(each.put).includes('/rows/'))

/** Wraps a client so that `hook.before` runs just before the next commit is sent. */
function interrupted(
  etcd: EtcdClient,
  hook: { before?: (() => Promise<unknown>) | undefined },
): EtcdClient {
  return {
    ...etcd,
    async txn(txn, options) {
      const { before } = hook
      if (isCommit(txn)) hook.before = undefined
      if (isCommit(txn)) await before?.()
      return await etcd.txn(txn, options)
    },
  }
}

/**
 * Interleaves two transactions: the first reads, the second commits, and then the first commits.
 * Returns the resulting serializability anomaly, or null.
 */
async function race(
  sabotage: Sabotage,
  first: readonly Step[],
  second: readonly Step[],
  { isFull = false, neighbour }: { isFull?: boolean; neighbour?: readonly Step[] } = {},
): Promise<string | null> {
  const history = new History(`db${databases++}/`)
  const hook: Parameters<typeof interrupted>[1] = {}
  await using a = history.open(interrupted(sabotage(cluster.client), hook))
  await using b = history.open(cluster.client)
  await b.run([...FILL, { type: 'delete', key: 21 }])
  // Make sure that the table's deletion marker exists, by committing a transaction that reads a
  // large range.
  await b.run([list(0), put(23, 100)])
  hook.before = async () => {
    await using _ = isFull ? await pretendFull(cluster.client) : null
    await b.run(second)
  }
  await Promise.all([a.run(first), neighbour && a.run(neighbour)])
  await b.run(AUDIT)
  return history.findAnomaly()
}

const get = (key: number): Step => ({ type: 'get', key })
const remove = (key: number): Step => ({ type: 'delete', key })
const put = (key: number, ...row: Parameters<typeof newRow>): Step => ({
  type: 'put',
  key,
  row: newRow(...row),
})
const list = (from: number, limit = 99): Step => ({ type: 'list', from, limit, reverse: false })
const blue: Step = { type: 'by-color', color: 'blue' }

test.for<[string, RegExp | 'ranges', Step[], Step[]]>([
  ['an update to a row that was read', /\/rows\//, [get(5), put(0, 1)], [get(0), put(5, 2)]],
  [
    'an insert of a row that was read as missing',
    /\/rows\//,
    [get(21), put(0, 1)],
    [get(0), put(21, 2)],
  ],
  ['an insert into a scanned range', 'ranges', [list(20), put(0, 1)], [get(0), put(21, 2)]],
  ['a delete from a small scanned range', /\/rows\//, [list(20), put(0, 1)], [get(0), remove(22)]],
  ['a delete from a large scanned range', /\.deleted/, [list(1), put(0, 1)], [get(0), remove(22)]],
  [
    'an insert into a scanned index range',
    'ranges',
    [blue, put(0, 1)],
    [get(0), put(5, 2, 'blue')],
  ],
  ['an insert of the same unique value', /byBadge/, [put(0, 1, 'red', 7)], [put(5, 2, 'red', 7)]],
])('detects a conflict caused by %s', async ([, pattern, first, second]) => {
  expect(await race((etcd) => etcd, first, second)).toBeNull()
  expect(await race(withoutComparing(pattern), first, second)).toBeTypeOf('string')
})

const append = (key: number): Step => ({ type: 'append', key, item: 1 })
const transfer: Step = { type: 'transfer', key: 5, to: 20 }

// Conflicts within a batch are detected in memory, so these tests cannot disable the check by
// modifying requests.
test.for<[string, Step[], Step[], Step[]]>([
  ["sees an earlier transaction's update", [append(0)], [append(0)], []],
  [
    "sees an earlier transaction's insert in a range",
    [get(0), put(21, 2)],
    [list(20), put(0, 1)],
    [],
  ],
  [
    'rescans if an earlier transaction fails to commit',
    [transfer],
    [list(20), put(0, 1)],
    [remove(5)],
  ],
  [
    'waits for the writes it read to commit, even if it is read-only',
    [remove(20), put(1, 1, 'red', 7)],
    [append(20)],
    [put(5, 2, 'red', 7)],
  ],
])('in a batch, a transaction %s', async ([, first, neighbour, second]) => {
  expect(await race((etcd) => etcd, first, second, { neighbour })).toBeNull()
})

test('detects a conflict with a delete made while the storage quota was exceeded', async () => {
  const withoutExistence = rewriting((txn) => ({
    ...txn,
    compare: txn.compare?.filter(({ is }) => is !== '>') ?? [],
  }))
  const run = (sabotage: Sabotage) =>
    race(sabotage, [list(1), put(0, 1)], [get(0), remove(22)], { isFull: true })
  expect(await run((etcd) => etcd)).toBeNull()
  expect(await run(withoutExistence)).toBeTypeOf('string')
})

test('a duplicated delete request is applied only once when the database is full', async () => {
  async function deleteFirst(sabotage: Sabotage): Promise<unknown[]> {
    const etcd = sabotage(cluster.client)
    const txn: EtcdClient['txn'] = async (each, options) => {
      if (each.success?.every((operation) => 'delete' in operation)) await etcd.txn(each, options)
      return await etcd.txn(each, options)
    }
    const tables = { rows: table<number>() }
    await using db = database({ ...etcd, txn }, { prefix: `db${databases++}/`, tables })
    await db.transaction(({ rows }) => ['a', 'b'].forEach((key) => rows.put(key, 1)))
    await using _ = await pretendFull(cluster.client)
    await Promise.allSettled([
      db.transaction(async ({ rows }) => {
        for (const { key } of await rows.list({ limit: 1 })) rows.delete(key)
      }),
    ])
    return await db.read(({ rows }) => rows.list())
  }
  expect(await deleteFirst((etcd) => etcd)).toHaveLength(1)
  const lookElsewhere = rewriting((txn) => ({
    ...txn,
    failure: [{ get: `db${databases - 1}/rows/b` }],
  }))
  expect(await deleteFirst(lookElsewhere)).toHaveLength(0)
})

test.for([
  ['existed', true],
  ['was missing', false],
] as const)(
  'a duplicated delete request does not remove a row written in the meantime (key %s)',
  async ([, wasThere]) => {
    const options = { prefix: `db${databases++}/`, tables: { rows: table<number>() } }
    await using other = database(cluster.client, options)
    if (wasThere) await other.transaction(({ rows }) => rows.put('a', 1))
    const full = await pretendFull(cluster.client)
    let refilled: Promise<void> | undefined
    const refill = async (): Promise<void> => {
      await full[Symbol.asyncDispose]()
      await other.transaction(({ rows }) => rows.put('a', 2))
    }
    const txn: EtcdClient['txn'] = async (each, call) => {
      if (each.success?.every((operation) => 'delete' in operation)) {
        await cluster.client.txn(each, call)
        await (refilled ??= refill())
      }
      return await cluster.client.txn(each, call)
    }
    await using db = database({ ...cluster.client, txn }, options)
    const [outcome] = await Promise.allSettled([db.transaction(({ rows }) => rows.delete('a'))])
    await (refilled ?? refill())
    expect(await db.read(({ rows }) => rows.get('a'))).toBe(2)
    expect(outcome).toMatchObject(
      wasThere ? { reason: { code: 'OUTCOME_UNKNOWN' } } : { status: 'fulfilled' },
    )
  },
)

test('retries a transaction if an index is added concurrently', async () => {
  async function findAfterRace(sabotage: Sabotage): Promise<unknown> {
    const prefix = `db${databases++}/`
    const hook: Parameters<typeof interrupted>[1] = {}
    const open = () =>
      database(cluster.client, {
        prefix,
        tables: { rows: table({ indexes: { byColor: { on: ['color'] } } }) },
      })
    await using old = database(interrupted(sabotage(cluster.client), hook), {
      prefix,
      tables: { rows: table() },
    })
    hook.before = async () => {
      await using db = open()
      await db.ready()
    }
    await old.transaction(({ rows }) => rows.put('a', { color: 'red' }))
    await using db = open()
    return (await db.read(({ rows }) => rows.byColor.get('red')))?.key
  }
  expect(await findAfterRace((etcd) => etcd)).toBe('a')
  expect(await findAfterRace(withoutComparing(/\.catalog/))).toBeUndefined()
})

test('a delayed commit request does not cause a transaction to be applied twice', async () => {
  async function deliverLate(sabotage: Sabotage): Promise<string | null> {
    const history = new History(`db${databases++}/`)
    const etcd = sabotage(cluster.client)
    let late: Txn | undefined
    await using a = history.open({
      ...etcd,
      txn(txn, options) {
        if (late !== undefined || !isCommit(txn)) return etcd.txn(txn, options)
        late = txn
        return Promise.reject(LOST_RESPONSE)
      },
    })
    await a.run([put(0, 1)])
    await a.run([remove(0)])
    await etcd.txn(late!)
    await a.run(AUDIT)
    return history.findAnomaly()
  }
  expect(await deliverLate((etcd) => etcd)).toBeNull()
  expect(await deliverLate(withoutComparing(/\.sessions/))).toBeTypeOf('string')
})

function reading(fields: object): Sabotage {
  return rewriting((txn) => ({
    ...txn,
    success: txn.success?.map((each) => ('get' in each ? { ...each, ...fields } : each)) ?? [],
  }))
}

test('all reads in a transaction use the same revision', async () => {
  async function readAcrossTransfer(sabotage: Sabotage): Promise<string | null> {
    const history = new History(`db${databases++}/`)
    await using a = history.open(sabotage(cluster.client))
    await using b = history.open(cluster.client)
    await b.run(FILL)
    await a.run([get(0), { type: 'pause' }, get(1)], () =>
      b.run([{ type: 'transfer', key: 0, to: 1 }]),
    )
    return history.findAnomaly()
  }
  expect(await readAcrossTransfer((etcd) => etcd)).toBeNull()
  expect(await readAcrossTransfer(reading({ revision: 0 }))).toBeTypeOf('string')
})

test('a transaction does not return stale data from a partitioned member', async () => {
  await using three = await startCluster({ members: 3, environment: virtualTime() })
  const leader = await three.leader()
  const follower = three.members.find((member) => member !== leader)!
  async function readPartitioned(sabotage: Sabotage): Promise<string | null> {
    const history = new History(`db${databases++}/`)
    const etcd = sabotage(follower.client)
    let onAnswer = (): void => {}
    // Heal the partition once the first request succeeds or fails.
    const answered = (): Promise<void> => new Promise((resolve) => (onAnswer = resolve))
    const txn: EtcdClient['txn'] = (each, options) =>
      etcd
        .txn(each, { ...options, retry: false, metadata: { hasleader: 'false' }, timeoutMs: 200 })
        .finally(() => onAnswer())
    await using a = history.open({ ...etcd, txn })
    await using b = history.open(three.client)
    await a.run([put(0, 1)])
    await three.partition([follower])
    await b.run([put(0, 2)])
    await Promise.all([answered().then(() => three.heal()), a.run([get(0), { type: 'throw' }])])
    return history.findAnomaly()
  }
  expect(await readPartitioned((etcd) => etcd)).toBeNull()
  expect(await readPartitioned(reading({ serializable: true }))).toBeTypeOf('string')
})

test('random batched transactions remain strictly serializable when responses are lost', async () => {
  await using one = await startCluster({ members: 1, environment: virtualTime() })
  const pause = () => virtualWorld().clock.sleep(1)
  const below = seededRandom(1)
  const history = new History(`db${databases++}/`)
  await using a = history.open(unreliable(one.client, below))
  await using b = history.open(unreliable(one.client, below))
  await a.run(FILL)
  await Promise.all(
    [a, a, a, a, a, b, b].map(async (each) => {
      for (let count = 0; count < 25; count++) await each.run(randomSteps(below), pause)
    }),
  )
  await a.run(AUDIT)
  expect(history.findAnomaly()).toBeNull()
})
