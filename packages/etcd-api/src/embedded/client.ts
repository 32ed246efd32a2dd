/** A typed client in the server's process, without gRPC. */
import { toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type { Methods } from '@coracle/etcd-protocol/wire'
import { mapped, type TaskScheduler } from '@coracle/kv-state-machine'
import type { Environment } from '@coracle/raft-core'
import type { Rpc } from '../call/method.ts'
import { inProcessCaller } from './caller.ts'
import type { InProcessOptions } from './in-process-call.ts'
import { grantLease, type Lease } from './lease.ts'
import { type Txn, type TxnOutcome, txnOutcome, txnRequest } from './txn.ts'
import {
  type Bytes,
  bytesOf,
  int64,
  intervalOf,
  type Keys,
  type Pair,
  pairOf,
  revisionOf,
} from './values.ts'
import { type WatchedEvent, watchKeys, type WatchOptions } from './watch.ts'

export interface ReadOptions extends InProcessOptions {
  /** Read at this revision. Default: the latest. */
  readonly revision?: number
  /** Read the state that this member has applied, without a read barrier; it may be stale. Default: false. */
  readonly serializable?: boolean
}

export interface RangeOptions extends ReadOptions {
  /** The maximum number of pairs. Default: all. */
  readonly limit?: number
  readonly keysOnly?: boolean
}

export interface RangeAnswer {
  readonly pairs: readonly Pair[]
  /** The number of matching keys, regardless of the limit. */
  readonly count: number
  readonly more: boolean
  readonly revision: number
}

export interface PutOptions extends InProcessOptions {
  /** The id of a lease to attach the key to. */
  readonly lease?: bigint
}

/**
 * Every call rejects with an EtcdError (`code` is the gRPC status code), or with the reason of its
 * signal.
 */
export interface EtcdClient {
  /**
   * Calls a unary method (`etcdserverpb.Maintenance/Status`). The request has the schema's field
   * names; missing fields are zero.
   */
  call<Response extends object>(
    method: string,
    request?: object,
    options?: InProcessOptions,
  ): Promise<Response>
  /** The pair, or null if the key does not exist. */
  get(key: Bytes, options?: ReadOptions): Promise<Pair | null>
  range(keys: Keys, options?: RangeOptions): Promise<RangeAnswer>
  put(key: Bytes, value: Bytes, options?: PutOptions): Promise<{ readonly revision: number }>
  delete(
    keys: Keys,
    options?: InProcessOptions,
  ): Promise<{ readonly revision: number; readonly deleted: number }>
  /** Executes `success` or `failure` atomically, depending on the comparisons. */
  txn(txn: Txn, options?: InProcessOptions): Promise<TxnOutcome>
  /**
   * All changes from now on, or from a revision. The watch starts with the first call of `next`, and
   * ends when the iteration is left or the signal aborts. Throws if the start revision is compacted.
   */
  watch(keys: Keys, options?: WatchOptions): AsyncIterable<WatchedEvent>
  /** Grants a lease with a TTL in seconds and keeps it alive until it is disposed. */
  lease(ttl: number, options?: InProcessOptions): Promise<Lease>
}

export function etcdClient(
  rpcs: ReadonlyMap<string, Rpc>,
  {
    environment,
    scheduler,
  }: { readonly environment: Environment; readonly scheduler: TaskScheduler },
): EtcdClient {
  const caller = inProcessCaller(rpcs, scheduler)
  const range = async (keys: Keys, options: RangeOptions = {}): Promise<RangeAnswer> => {
    const { limit = 0, revision = 0, serializable = false, keysOnly = false } = options
    const answer = await caller.call(
      'etcdserverpb.KV/Range',
      { ...intervalOf(keys), limit, revision, serializable, keys_only: keysOnly },
      options,
    )
    return {
      pairs: await scheduler.run(mapped(answer.kvs ?? [], pairOf)),
      count: toSafeInteger(answer.count),
      more: answer.more ?? false,
      revision: revisionOf(answer.header),
    }
  }
  return {
    call: <Response>(method: string, request?: object, options?: InProcessOptions) =>
      caller.call(method as keyof Methods, request, options) as Promise<Response>,
    range,
    async get(key, options = {}) {
      const { pairs } = await range(key, options)
      return pairs[0] ?? null
    },
    async put(key, value, options = {}) {
      const { header } = await caller.call(
        'etcdserverpb.KV/Put',
        { key: bytesOf(key), value: bytesOf(value), lease: int64(options.lease) },
        options,
      )
      return { revision: revisionOf(header) }
    },
    async delete(keys, options) {
      const { header, deleted } = await caller.call(
        'etcdserverpb.KV/DeleteRange',
        intervalOf(keys),
        options,
      )
      return { revision: revisionOf(header), deleted: toSafeInteger(deleted) }
    },
    async txn(txn, options) {
      const request = txnRequest(txn)
      return txnOutcome(await caller.call('etcdserverpb.KV/Txn', request, options))
    },
    watch: (keys, options) => watchKeys(caller, keys, options),
    async lease(ttl, options) {
      const granted = await caller.call('etcdserverpb.Lease/LeaseGrant', { TTL: ttl }, options)
      const { ID, TTL } = granted
      const lease = { id: toBigInt(ID), ttl: toSafeInteger(TTL) }
      return grantLease(caller, environment, lease, options?.metadata ?? {})
    },
  }
}
