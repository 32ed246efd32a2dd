import type { Txn } from '@coracle/etcd-client'
import type { KvTxn } from '@coracle/kv-state-machine'

/** Short, so that clients keep the other members busy while one is unresponsive. */
export const REQUEST_TIMEOUT_MS = 3_000

interface Value {
  readonly text: string
}

export interface WatchEvent {
  readonly type: 'put' | 'delete'
  readonly pair: Value & { readonly keyText: string; readonly modRevision: number }
}

/**
 * The subset of `EtcdClient` that the shared workloads use. Errors that a fault can cause must be
 * `ClientError`s.
 */
export interface KvClient {
  get(key: string): Promise<Value | null>
  put(
    key: string,
    value: string,
    options?: { readonly previous?: boolean; readonly lease?: bigint },
  ): Promise<{ readonly revision: number; readonly previous?: Value | null | undefined }>
  delete(
    key: string,
    options: { readonly previous: true },
  ): Promise<{ readonly previous?: readonly Value[] | undefined }>
  txn(txn: KvTxn & Txn): Promise<{
    readonly succeeded: boolean
    readonly revision: number
    readonly results: readonly (readonly Value[])[]
  }>
  readonly leases: {
    grant(ttlSeconds: number): Promise<{ readonly id: bigint }>
    renew(id: bigint): Promise<unknown>
  }
}
