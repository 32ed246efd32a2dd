/** A typical application workload, used to compare tables with Postgres. */
import type { EtcdClient } from '@coracle/etcd-client'
import { database, table } from '@coracle/tables'
import { percentile } from '../statistics.ts'

export const ROWS = 10_000
export const OWNERS = 500
export const PADDING: string = 'x'.repeat(180)

export interface Shop {
  get(key: string): Promise<unknown>
  /** Fetches an owner's 20 rows using a secondary index. */
  list(owner: number): Promise<unknown>
  /** Reads two rows, and writes both. */
  transfer(from: string, to: string): Promise<unknown>
  /** Inserts rows in one transaction, updating a unique and a non-unique index. */
  insert(ids: readonly number[]): Promise<unknown>
}

export type CallName = 'get' | 'list' | 'transfer' | 'insert' | 'import'

export interface CallLoad {
  readonly call: CallName
  readonly inFlight: number
  readonly seconds: number
  /** Added to the IDs of inserted rows. */
  readonly idOffset?: number
}

export interface Timing {
  /** Calls per second. */
  readonly rate: number
  readonly medianMs: number
  readonly p99Ms: number
}

const any = (bound: number): number => Math.floor(Math.random() * bound)
let nextId = 0

export const CALLS: Record<CallName, (shop: Shop, idOffset: number) => Promise<unknown>> = {
  get: (shop) => shop.get(`a${any(ROWS)}`),
  list: (shop) => shop.list(any(OWNERS)),
  transfer(shop) {
    const from = any(ROWS)
    return shop.transfer(`a${from}`, `a${(from + 1 + any(ROWS - 1)) % ROWS}`)
  },
  insert: (shop, idOffset) => shop.insert([idOffset + nextId++]),
  import: (shop, idOffset) => shop.insert(Array.from({ length: ROWS }, () => idOffset + nextId++)),
}

export async function timeCalls(
  shop: Shop,
  { call, inFlight, seconds, idOffset = 0 }: CallLoad,
): Promise<Timing> {
  const start = performance.now()
  const waits: number[] = []
  const client = async (): Promise<void> => {
    for (let now = performance.now(); now < start + seconds * 1_000;) {
      const before = now
      await CALLS[call](shop, idOffset)
      waits.push((now = performance.now()) - before)
    }
  }
  await Promise.all(Array.from({ length: inFlight }, client))
  const rate = (1_000 * waits.length) / (performance.now() - start)
  return { rate, medianMs: percentile(waits, 0.5), p99Ms: percentile(waits, 0.99) }
}

export type Consistency = 'linearizable' | 'local'

/**
 * Populates the tables. Returns a function that creates a workload client (`Shop`) with the given
 * read consistency.
 */
export async function openShop(etcd: EtcdClient): Promise<(consistency: Consistency) => Shop> {
  const db = database(etcd, {
    prefix: 'shop/',
    tables: {
      accounts: table({ indexes: { byOwner: { on: ['owner'] } } }),
      orders: table({
        indexes: { byBuyer: { on: ['buyer'] }, byCode: { on: ['code'], unique: true } },
      }),
    },
  })
  await db.ready()
  await db.transaction(({ accounts }) => {
    for (let at = 0; at < ROWS; at++)
      accounts.put(`a${at}`, { sum: 100, owner: at % OWNERS, pad: PADDING })
  })
  return (consistency) => ({
    get: (key) => db.read(({ accounts }) => accounts.get(key), { consistency }),
    list: (owner) => db.read(({ accounts }) => accounts.byOwner.list(owner), { consistency }),
    transfer: (from, to) =>
      db.transaction(async ({ accounts }) => {
        const rows = await Promise.all([accounts.get(from), accounts.get(to)])
        const [payer, payee] = rows as [{ sum: number }, { sum: number }]
        accounts.put(from, { ...payer, sum: payer.sum - 1 })
        accounts.put(to, { ...payee, sum: payee.sum + 1 })
      }),
    insert: (ids) =>
      db.transaction(({ orders }) => {
        for (const id of ids) orders.put(`o${id}`, { buyer: id % 997, code: id, pad: PADDING })
      }),
  })
}
