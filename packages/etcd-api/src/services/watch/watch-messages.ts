/** Encodes watch responses. */
import { codecOf, fromBigInt, type Init } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type { Task, WatchBatch, WatchEvent } from '@coracle/kv-state-machine'
import type { ServiceContext } from '../context/context.ts'
import { type Encoded, countBytes } from '../../protocol/encoded.ts'
import { keyValue } from '../../protocol/key-value.ts'
import { encodeEvents } from '../../protocol/key-value-encoding.ts'
import { isLong, splitBatch } from './long-batch.ts'
import { fragments } from './watch-fragments.ts'

const responses = codecOf('etcdserverpb.WatchResponse')

/** A batch with more events gets one buffer, because writing a chunk has a cost for each watcher. */
const MAX_CHUNKS = 16

/**
 * Encodes watch responses. Events are encoded only once, however many watchers receive them.
 * Protobuf fields can simply be concatenated, so each response combines the shared bytes with the
 * watcher's own id.
 */
export class WatchMessages {
  readonly #context: ServiceContext
  /**
   * The most recently encoded batch. Caching one is enough, because a batch is sent to all of its
   * watchers before the next batch starts.
   */
  #batch: WatchBatch | null = null
  #header: Uint8Array = new Uint8Array(0)
  #events: readonly Uint8Array[] = []
  /**
   * A cache of encoded events, cleared when the revision changes. It is a WeakMap to avoid a leak
   * on an idle store, where the cache is never cleared but new watchers keep adding events to it.
   */
  #encoded = new WeakMap<WatchEvent, Uint8Array>()
  /** A cache of the batches that have one buffer, by their events, which watchers share. */
  readonly #joined = new WeakMap<WatchBatch['events'], Uint8Array>()
  /** A cache of encoded event chunks. Each chunk is looked up by its first event. */
  readonly #parts = new WeakMap<WatchEvent, EncodedPart>()

  constructor(context: ServiceContext) {
    this.#context = context
  }

  /** Encodes a watch id, to be passed to {@link events}. */
  id(id: bigint): Uint8Array {
    return responses.encode({ watch_id: fromBigInt(id) })
  }

  /** Encodes a response that has no events, such as a progress notification. */
  response(revision: number, response: Omit<Init<wire.WatchResponse>, 'header'>): Uint8Array {
    return responses.encode({ header: this.#context.header(revision), ...response })
  }

  /** Encodes a batch for the watcher with the given {@link id}. */
  events(id: Uint8Array, batch: WatchBatch): Encoded {
    if (batch !== this.#batch) this.#encode(batch)
    return [this.#header, id, ...this.#events]
  }

  /** Whether a batch must be encoded with {@link long}. */
  isLong(batch: WatchBatch): boolean {
    return isLong(batch, (events) => this.#joined.has(events))
  }

  /** Splits the `message` of a batch into fragments below the request size limit. */
  *pieces(id: bigint, batch: WatchBatch, message: Encoded): Generator<Encoded> {
    const { maxRequestBytes } = this.#context.options.limits
    if (batch.events.length < 2 || countBytes(message) < maxRequestBytes) return yield message
    const whole: Init<wire.WatchResponse> = {
      header: this.#context.header(batch.revision),
      watch_id: fromBigInt(id),
      events: batch.events.map(toWireEvent),
    }
    for (const piece of fragments(whole, maxRequestBytes)) yield responses.encode(piece)
  }

  /**
   * Encodes a large batch incrementally, fragmenting it like {@link pieces} if requested. Encoded
   * chunks are shared between watchers.
   */
  *long(id: Uint8Array, batch: WatchBatch, fragment: boolean): Task<readonly Encoded[]> {
    const { maxRequestBytes } = this.#context.options.limits
    const start = [responses.encode({ header: this.#context.header(batch.revision) }), id]
    const maxBytes = fragment ? maxRequestBytes - countBytes(start) - MORE.length : Infinity
    const messages: Uint8Array[][] = []
    let message = [...start]
    let bytes = 0
    for (const events of splitBatch(batch, maxBytes)) {
      const part = this.#encodedPart(events)
      if (bytes > 0 && bytes + part.length >= maxBytes) {
        messages.push([...message, MORE])
        message = [...start]
        bytes = 0
      }
      message.push(part)
      bytes += part.length
      yield
    }
    return [...messages, message]
  }

  #encodedPart(events: readonly WatchEvent[]): Uint8Array {
    const first = events[0] as WatchEvent
    const known = this.#parts.get(first)
    const isSame = known?.events.length === events.length
    if (isSame && known.events.every((event, at) => event === events[at])) return known.bytes
    const bytes = encodeEvents(events)
    this.#parts.set(first, { events, bytes })
    return bytes
  }

  #encode(batch: WatchBatch): void {
    if (batch.revision !== this.#batch?.revision) this.#encoded = new WeakMap()
    this.#batch = batch
    this.#header = responses.encode({ header: this.#context.header(batch.revision) })
    const { events, revision } = batch
    // Historical events are shared only as whole batches.
    const isHistory = events[0]?.kv.modRevision !== revision
    if (isHistory || events.length > MAX_CHUNKS) {
      const bytes = this.#joined.get(events) ?? encodeEvents(events)
      this.#joined.set(events, bytes)
      this.#events = [bytes]
    } else this.#events = events.map((event) => this.#encodedEvent(event))
  }

  /** Encodes one event as a `WatchResponse.events` field, using the cache if possible. */
  #encodedEvent(event: WatchEvent): Uint8Array {
    const known = this.#encoded.get(event)
    if (known !== undefined) return known
    const encoded = encodeEvents([event])
    this.#encoded.set(event, encoded)
    return encoded
  }
}

interface EncodedPart {
  readonly events: readonly WatchEvent[]
  readonly bytes: Uint8Array
}

/** The encoded field `fragment: true`. It is appended to every fragment except the last. */
const MORE = responses.encode({ fragment: true })

const { PUT, DELETE } = wire.Event_EventType

function toWireEvent({ type, kv, prevKv }: WatchEvent): Init<wire.Event> {
  const event: Init<wire.Event> = { type: type === 'put' ? PUT : DELETE, kv: keyValue(kv) }
  return prevKv === null ? event : { ...event, prev_kv: keyValue(prevKv) }
}
