/** Streams changes under a prefix to the UI, throttled to a few small batches per second. */
import type { Change, ChangeBatch, Key, RequestOf } from '@coracle/console/api'
import { ClientError, Code } from '@coracle/etcd-client'
import { intervalOf } from '@coracle/etcd-client/internal'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import type { Response } from './http.ts'
import { ConsoleError } from './operations/failure.ts'
import { intersect } from './operations/key-range.ts'
import { parseKey, formatKey } from './operations/key-text.ts'
import type { Caller } from './operations/operation.ts'

const BATCH_MS = 300
const BATCH_CHANGES = 50
/** Empty batches show that the member is current, and keep proxies from closing the response. */
const HEARTBEAT_MS = 900

/**
 * Streams change events to the browser until the watch closes. Does not reconnect the watch,
 * because an open response would delay server shutdown.
 */
export async function streamChanges(
  { prefix, range, listed }: RequestOf<'changes'>,
  { etcd, options }: Caller,
  response: Response,
): Promise<void> {
  const keys = intersect(parseKey(prefix), range)
  if (keys === null) throw new ConsoleError('invalid', 'the prefix is outside the range')
  using watch = await etcd.raw.open('etcdserverpb.Watch/Watch', options)
  const interval = intervalOf(keys)
  watch.send({ create_request: { ...interval, fragment: true } })
  const created = await watch.next()
  if (created?.canceled)
    throw new ClientError({ code: Code.UNKNOWN, message: created.cancel_reason })
  const batches = new Batches(parseKey(listed))
  // A watch is silent on a stalled or partitioned member too. Each batch therefore follows a
  // linearizable read, which only a current member completes.
  const confirm = () =>
    etcd.raw.call('etcdserverpb.KV/Range', { key: interval.key, count_only: true }, options)
  let silentMs = 0
  let isConfirming = false
  const flush = (): void => {
    silentMs = 0
    isConfirming = false
    if (!response.writableEnded) response.write(`${JSON.stringify(batches.take())}\n`)
  }
  await confirm()
  response.writeHead(200, { 'Content-Type': 'application/x-ndjson', 'X-Accel-Buffering': 'no' })
  flush()
  const timer = setInterval(() => {
    silentMs += BATCH_MS
    const isDue = !batches.isEmpty || silentMs >= HEARTBEAT_MS
    if (!isDue || isConfirming || response.writableNeedDrain) return
    isConfirming = true
    // The browser opens a new watch, and receives the error if it persists.
    confirm().then(flush, () => response.end())
  }, BATCH_MS)
  try {
    for (let next = await watch.next(); next !== null && !next.canceled; next = await watch.next())
      batches.add(next.events)
  } finally {
    clearInterval(timer)
    response.end()
  }
}

/** Coalesces watch events into batches of bounded size. */
class Batches {
  readonly #listed: Uint8Array
  #keys: Key[] | null = []
  #last: readonly Event[] = []

  constructor(listed: Uint8Array) {
    this.#listed = listed
  }

  get isEmpty(): boolean {
    return this.#keys?.length === 0
  }

  add(events: readonly Event[]): void {
    if (this.#keys !== null && this.#keys.length + events.length > BATCH_CHANGES) this.#keys = null
    this.#keys?.push(...events.map((event) => toChange(event).key))
    const listed = events.filter(({ kv }) => this.#listed.every((byte, at) => kv?.key[at] === byte))
    this.#last = this.#last.concat(listed).slice(-BATCH_CHANGES)
  }

  take(): ChangeBatch {
    const batch = { keys: this.#keys, changes: this.#last.map(toChange).reverse() }
    this.#keys = []
    this.#last = []
    return batch
  }
}

function toChange({ kv }: Event): Change {
  const type = (['deleted', 'created'] as const)[toSafeInteger(kv?.version)] ?? 'updated'
  return {
    key: formatKey(kv?.key ?? new Uint8Array(0)),
    revision: toSafeInteger(kv?.mod_revision),
    type,
  }
}
