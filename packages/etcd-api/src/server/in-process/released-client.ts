/**
 * Wraps the client to keep `server.client` backward compatible. Its original behaviour differs in
 * some details from the defaults of `@coracle/etcd-client`.
 */
import {
  type CallOptions,
  ClientError,
  type ClientOptions,
  type RangeOptions,
  type WatchedEvent,
} from '@coracle/etcd-client'
import { MISTAKEN_OPTIONS } from '@coracle/etcd-client/carrier'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import type { InProcessClient } from './client.ts'

/** There is no member to fail over to, so timeouts and retries are disabled. */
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
    client.range(keys, stripRejectedOptions(withWholeLimit(options)))
  return {
    ...client,
    call: (method, request, options) => client.call(method, request, stripRejectedOptions(options)),
    get: async (key, options) => (await range(key, options)).pairs[0] ?? null,
    range,
    put: (key, value, options) => client.put(key, value, stripRejectedOptions(options)),
    delete: (keys, options) => client.delete(keys, stripRejectedOptions(options)),
    txn: (txn, options) => client.txn(txn, stripRejectedOptions(options)),
    lease: (ttl, options) => client.lease(truncated(ttl), stripRejectedOptions(options)),
    watch: (keys, options) =>
      canceledIfRejected(
        client.watch(keys, {
          ...stripRejectedOptions(options),
          startRevision: options?.startRevision ?? 0,
        }),
      ),
  }
}

/**
 * Removes option names that the client would reject. This keeps older code working that passes an
 * unrelated object as options, such as `lease(session.ttl, session)`.
 */
function stripRejectedOptions<Options extends CallOptions>(options?: Options): Options | undefined {
  const given = Object.entries(options ?? {})
  const kept = given.filter(([name]) => !MISTAKEN_OPTIONS.has(name))
  return kept.length === given.length ? options : (Object.fromEntries(kept) as Options)
}

function withWholeLimit(options?: RangeOptions): RangeOptions | undefined {
  return options?.limit === undefined ? options : { ...options, limit: truncated(options.limit) }
}

/**
 * Truncates a number to an integer. Other types are returned unchanged, so that the client's
 * validation rejects them.
 */
function truncated(value: number): number {
  return typeof value === 'number' ? Math.trunc(value) : value
}

/**
 * Makes a rejected watch throw the underlying cancellation error, for backward compatibility. This
 * is not an async generator, because a generator's `return()` would block until the next event.
 */
function canceledIfRejected(watch: AsyncIterable<WatchedEvent>): AsyncIterable<WatchedEvent> {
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
