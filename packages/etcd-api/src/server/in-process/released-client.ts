/** `server.client` as this package released it, where the defaults of `@coracle/etcd-client` differ. */
import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  type Keys,
  type RangeOptions,
  type WatchedEvent,
} from '@coracle/etcd-client'
import { MISTAKEN_OPTIONS } from '@coracle/etcd-client/carrier'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import type { InProcessClient } from './client.ts'

/** There is no other member to try, so a call waits for this one's answer, and the answer is final. */
const ONE_MEMBER: ClientOptions = {
  timeoutMs: Infinity,
  retry: false,
  metadata: { hasleader: 'false' },
}

export function releasedClient(
  connect: (options: ClientOptions) => InProcessClient,
): InProcessClient {
  const client = connect(ONE_MEMBER)
  const range: InProcessClient['range'] = (keys, options) =>
    client.range(toReadKeys(keys), tolerated(withWholeLimit(options)))
  return {
    ...client,
    call: (method, request, options) => client.call(method, request, tolerated(options)),
    get: async (key, options) => (await range(key, options)).pairs[0] ?? null,
    range,
    put: (key, value, options) => client.put(key, value, tolerated(options)),
    delete: (keys, options) => client.delete(prefixFirst(keys), tolerated(options)),
    txn: (txn, options) => client.txn(txn, tolerated(options)),
    lease: (ttl, options) => client.lease(truncated(ttl), tolerated(options)),
    watch: (keys, options) =>
      canceledIfRefused(
        client.watch(toReadKeys(keys), { startRevision: 0, ...tolerated(options) }),
      ),
  }
}

/** A program may hand on an object of its own, as in `lease(session.ttl, session)`. */
function tolerated<Options extends CallOptions>(options?: Options): Options | undefined {
  const given = Object.entries(options ?? {})
  const kept = given.filter(([name]) => !MISTAKEN_OPTIONS.has(name))
  return kept.length === given.length ? options : (Object.fromEntries(kept) as Options)
}

/** The same for the keys of a read, as in `range(query, query)`. */
function toReadKeys(keys: Keys): Keys {
  if (typeof keys !== 'object' || keys === null || 'prefix' in keys || !('from' in keys))
    return prefixFirst(keys)
  return keys.to === undefined ? { from: keys.from } : { from: keys.from, to: keys.to }
}

/** A prefix overrides `from` and `to`. */
function prefixFirst(keys: Keys): Keys {
  return typeof keys === 'object' && keys !== null && 'prefix' in keys
    ? { prefix: keys.prefix }
    : keys
}

function withWholeLimit(options?: RangeOptions): RangeOptions | undefined {
  return options?.limit === undefined ? options : { ...options, limit: truncated(options.limit) }
}

/** Leaves another type for the client to refuse. */
function truncated(value: number): number {
  return typeof value === 'number' ? Math.trunc(value) : value
}

/** No generator, whose `return` would wait for the next event. */
function canceledIfRefused(watch: AsyncIterable<WatchedEvent>): AsyncIterable<WatchedEvent> {
  return {
    [Symbol.asyncIterator]() {
      const events = watch[Symbol.asyncIterator]()
      const next = events.next.bind(events)
      events.next = () => next().catch(throwCancellation)
      return events
    },
  }
}

function throwCancellation(error: unknown): never {
  if (error instanceof ClientError && error.cause instanceof EtcdError)
    throw new ClientError(error.cause, { endpoint: error.endpoint })
  throw error
}
