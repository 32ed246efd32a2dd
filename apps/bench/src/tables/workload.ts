/** A single-row read-modify-write workload for the contention and table size benchmarks. */
import type { EtcdClient } from '@coracle/etcd-client'
import { type OpenDatabase, database, table } from '@coracle/tables'

export interface Account {
  readonly count: number
  readonly note: string
}

export interface Load {
  readonly inFlight: number
  readonly seconds: number
  /** Each transaction picks a random row in the range [from, to). */
  readonly from: number
  readonly to: number
}

export interface Usage {
  /** Transactions per second. */
  readonly rate: number
  readonly longestWaitMs: number
}

const PREFIX = 'bench/'
const TABLES: { accounts: ReturnType<typeof table<Account>> } = { accounts: table<Account>() }
const ROWS_PER_TRANSACTION = 1_000

export type Accounts = OpenDatabase<typeof TABLES>

export function openAccounts(etcd: EtcdClient): Accounts {
  return database(etcd, { prefix: PREFIX, tables: TABLES })
}

/** Inserts rows whose JSON encoding is `rowBytes` long. */
export async function fill(db: Accounts, rows: number, rowBytes: number): Promise<void> {
  const row = { count: 0, note: 'x'.repeat(rowBytes - '{"count":0,"note":""}'.length) }
  let filled = 0
  const work = async (): Promise<void> => {
    while (filled < rows) {
      const [from, to] = [filled, (filled = Math.min(filled + ROWS_PER_TRANSACTION, rows))]
      await db.transaction(({ accounts }) => {
        for (let at = from; at < to; at++) accounts.put(formatKey(at), row)
      })
    }
  }
  await Promise.all([work(), work(), work()])
}

export function increment(db: Accounts, row: number): Promise<void> {
  const key = formatKey(row)
  return db.transaction(async ({ accounts }) => {
    const account = await accounts.get(key)
    if (account === undefined) throw new Error(`the row ${key} is missing`)
    accounts.put(key, { ...account, count: account.count + 1 })
  })
}

/** Returns the row's etcd key. */
export function locateRow(row: number): string {
  return `${PREFIX}accounts/${formatKey(row)}`
}

/**
 * Runs the workload. If `inFlight` is 0, still waits for the full duration, so that the caller can
 * measure event-loop delay on an idle member.
 */
export async function measure(
  transact: (row: number) => Promise<unknown>,
  { inFlight, seconds, from, to }: Load,
): Promise<Usage> {
  const start = performance.now()
  const end = start + seconds * 1_000
  let [count, longestWaitMs] = [0, 0]
  const client = async (): Promise<void> => {
    for (let now = performance.now(); now < end; count++) {
      const before = now
      await transact(from + Math.floor(Math.random() * (to - from)))
      now = performance.now()
      longestWaitMs = Math.max(longestWaitMs, now - before)
    }
  }
  const time = new Promise((resolve) => setTimeout(resolve, seconds * 1_000))
  await Promise.all([time, ...Array.from({ length: inFlight }, client)])
  const elapsed = (performance.now() - start) / 1_000
  return { rate: count / elapsed, longestWaitMs }
}

function formatKey(row: number): string {
  return String(row).padStart(8, '0')
}
