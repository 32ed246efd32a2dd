/**
 * Deprecated exports. The client types are not aliases of the `@coracle/etcd-client` types, because
 * those have additional required members. Aliasing them would break user code that implements these
 * interfaces.
 */
import type * as current from '@coracle/etcd-client'
import type { Bytes, Comparison, Keys } from '@coracle/etcd-client'
import { earlierSnapshotPieces } from './database/earlier-snapshot.ts'

/** @deprecated etcd cannot read this format: use `etcdSnapshotPieces`. */
export const snapshotPieces: typeof earlierSnapshotPieces = earlierSnapshotPieces

/** @deprecated Use `CallOptions` from `@coracle/etcd-client`. */
export interface InProcessOptions {
  readonly signal?: AbortSignal
  readonly metadata?: Readonly<Record<string, string>>
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface ReadOptions extends InProcessOptions {
  readonly revision?: number
  readonly serializable?: boolean
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface RangeOptions extends ReadOptions {
  readonly limit?: number
  readonly keysOnly?: boolean
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface PutOptions extends InProcessOptions {
  readonly lease?: bigint
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface WatchOptions extends InProcessOptions {
  readonly startRevision?: number
  readonly previous?: boolean
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface Pair extends Omit<current.Pair, 'json'> {}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface Lease extends Pick<current.Lease, 'id' | 'ttl' | 'ended'>, AsyncDisposable {}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface RangeAnswer extends Omit<current.RangeAnswer, 'pairs'> {
  readonly pairs: readonly Pair[]
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface WatchedEvent extends Pick<current.WatchedEvent, 'type'> {
  readonly pair: Pair
  readonly previous: Pair | null
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export type Condition = { readonly key: Bytes; readonly is?: Comparison } & (
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
  | { readonly lease: bigint }
  | { readonly value: Bytes }
)

/** @deprecated Import it from `@coracle/etcd-client`. */
export type Operation =
  | { readonly put: Bytes; readonly value: Bytes; readonly lease?: bigint }
  | { readonly delete: Keys }
  | { readonly get: Keys }

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface Txn {
  readonly compare?: readonly Condition[]
  readonly success?: readonly Operation[]
  readonly failure?: readonly Operation[]
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface TxnOutcome extends Pick<current.TxnOutcome, 'succeeded' | 'revision'> {
  readonly results: readonly (readonly Pair[])[]
}

/** @deprecated Import it from `@coracle/etcd-client`. */
export interface EtcdClient {
  /** @deprecated Use `raw.call`, which is typed and checks the request. */
  call<Response extends object>(
    method: string,
    request?: object,
    options?: InProcessOptions,
  ): Promise<Response>
  get(key: Bytes, options?: ReadOptions): Promise<Pair | null>
  range(keys: Keys, options?: RangeOptions): Promise<RangeAnswer>
  put(key: Bytes, value: Bytes, options?: PutOptions): Promise<{ readonly revision: number }>
  delete(
    keys: Keys,
    options?: InProcessOptions,
  ): Promise<{ readonly revision: number; readonly deleted: number }>
  txn(txn: Txn, options?: InProcessOptions): Promise<TxnOutcome>
  watch(keys: Keys, options?: WatchOptions): AsyncIterable<WatchedEvent>
  lease(ttl: number, options?: InProcessOptions): Promise<Lease>
}
