/** The stores that locks can run on: an etcd client, or a `KvStore` in the same process. */
import type {
  Bytes,
  CallOptions,
  Condition,
  EtcdClient,
  Pair as ClientPair,
} from '@coracle/etcd-client'
import { type Environment, ENVIRONMENT } from '@coracle/etcd-client/internal'

export type Pair = Pick<
  ClientPair,
  'key' | 'keyText' | 'text' | 'createRevision' | 'modRevision'
> & { readonly lease?: bigint }
type Keys = Bytes | { readonly prefix: Bytes }
type Signal = { readonly signal?: AbortSignal }
type Operation =
  | { readonly put: string; readonly value: string; readonly lease?: bigint }
  | { readonly get: string }

/** A condition that both kinds of store accept. */
export type KeyCondition = { readonly key: string } & (
  | { readonly createRevision: number }
  | { readonly modRevision: number }
)

interface Lease<Options = never> {
  readonly id: bigint
  readonly ttl: number
  readonly ended: AbortSignal
  revoke(options?: Options): Promise<void>
}

interface Common<Compare> {
  get(key: string, options: Signal): Promise<Pair | null>
  txn(
    txn: {
      readonly compare: readonly Compare[]
      readonly success: readonly Operation[]
      readonly failure: readonly Operation[]
    },
    options: Signal,
  ): Promise<{ readonly results: readonly (readonly Pair[])[]; readonly revision: number }>
  watch(
    keys: Keys,
    options: Signal & { readonly startRevision: number },
  ): AsyncIterable<{ readonly type: 'put' | 'delete' }>
}

interface Range {
  readonly pairs: readonly Pair[]
  readonly revision: number
}

/** The methods that this package needs from a `KvStore` of `@coracle/kv-state-machine`. */
export interface LocalStore extends Common<KeyCondition> {
  readonly node: object
  /** @internal */
  readonly environment?: Environment & { timeOfDay?(): number }
  range(keys: Keys, options: Signal): Promise<Range>
  lease(ttl: number, options: Signal): Promise<Lease>
}

interface QueueOptions extends Pick<CallOptions, 'signal'> {
  readonly sortBy?: 'createRevision'
  readonly order?: 'descending'
  readonly maxCreateRevision?: number
  readonly limit?: number
}

export type StoreLease = Lease<{ readonly timeoutMs: number }>

/** The subset of `EtcdClient` that this package uses. */
export interface Store extends Common<Condition> {
  range(keys: Keys, options: QueueOptions): Promise<Range>
  lease(ttl: number, options: Signal): Promise<StoreLease>
}

/** One adapter per store, because calls for the same lock are queued by store. */
const adapters = new WeakMap<LocalStore, Store>()

export function toStore(given: EtcdClient | LocalStore): Store {
  if (typeof given?.txn !== 'function')
    throw new TypeError('etcd must be a client from @coracle/etcd-client, or a KvStore')
  if (!('node' in given)) return given
  const adapter = adapters.get(given) ?? adapt(given)
  adapters.set(given, adapter)
  return adapter
}

function adapt(kv: LocalStore): Store {
  const { environment } = kv
  return {
    ...(environment && {
      [ENVIRONMENT]: {
        now: () => environment.now(),
        random: () => environment.random(),
        schedule: (turn) => environment.schedule(turn),
        every: (intervalMs, beat) => environment.every(intervalMs, beat),
        date: () => environment.timeOfDay?.() ?? Date.now(),
      } satisfies Environment,
    }),
    get: (key, options) => kv.get(key, options),
    txn: (txn, options) => kv.txn(txn as Parameters<LocalStore['txn']>[0], options),
    watch: (keys, options) => kv.watch(keys, options),
    // A `KvStore` sorts only by key. A wait queue is short, with at most two keys for each store.
    async range(keys, { order, maxCreateRevision = Infinity, limit, signal }) {
      const { pairs, revision } = await kv.range(keys, signal ? { signal } : {})
      const queue = pairs
        .filter(({ createRevision }) => createRevision <= maxCreateRevision)
        .sort((a, b) => a.createRevision - b.createRevision)
      return { pairs: (order === 'descending' ? queue.reverse() : queue).slice(0, limit), revision }
    },
    async lease(ttl, options) {
      const lease = await kv.lease(ttl, options)
      // The node's request timeout bounds the revocation.
      return { ...lease, revoke: () => lease.revoke() }
    },
  }
}
