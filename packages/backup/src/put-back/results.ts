/**
 * Restores the idempotency results of a `@coracle/tables` database. Unlike other leased keys, they
 * are data: each result proves that a transaction committed, so it must be reverted and restored
 * with that transaction's rows.
 */
import type { EtcdClient } from '@coracle/etcd-client'
import { TablesLayout } from '@coracle/etcd-protocol/internal'
import type { KeyValue } from '@coracle/kv-state-machine'
import { toLatin1 } from '../base/bytes.ts'
import type { Step } from './apply.ts'

/** In seconds. A result that expired during the restore would be found missing by every pass. */
const MIN_TTL = 600

type Entry = Pick<KeyValue, 'value' | 'lease'>

/** Returns the prefix of the database if the key is an idempotency result, and otherwise null. */
export function findResultDatabase(key: string, entry: Entry | undefined): string | null {
  if (entry === undefined || entry.lease === 0n) return null
  const database = TablesLayout.parseResultKey(key)
  return database !== undefined && /^\{("result":|\}$)/.test(toLatin1(entry.value))
    ? database
    : null
}

export class ResultPlanner {
  readonly #client: EtcdClient
  /** Remaining seconds by lease. Cached, so that the lookups happen before the database is locked. */
  readonly #ttls = new Map<bigint, number>()

  constructor(client: EtcdClient) {
    this.#client = client
  }

  /** Returns the write that restores a result, or null if none is needed. */
  async plan(
    key: string,
    { saved, current }: { readonly saved: Entry | undefined; readonly current: Entry | undefined },
    signal: AbortSignal | undefined,
  ): Promise<Omit<Step, 'database'> | null> {
    // Ignore the lease, because a restored result has a new one.
    if (saved && current && Buffer.compare(saved.value, current.value) === 0) return null
    // The write is unconditional. In a busy database, results expire too often for a whole pass to
    // complete without a conflict.
    const write = { key: Buffer.from(key, 'latin1'), modRevision: null }
    const ttl = saved ? await this.#fetchTtl(saved.lease, signal) : 0
    if (ttl > 0) {
      const type = current ? 'change' : 'create'
      return { ...write, type, value: saved?.value, ttl: Math.max(ttl, MIN_TTL) }
    }
    return current ? { ...write, type: 'delete', value: undefined } : null
  }

  async #fetchTtl(lease: bigint, signal: AbortSignal | undefined): Promise<number> {
    const ttl =
      this.#ttls.get(lease) ?? (await this.#client.leases.get(lease, { signal }))?.remainingTtl ?? 0
    this.#ttls.set(lease, ttl)
    return ttl
  }
}
