/** Copies watch events out of the state machine's memory. */
import type { KeyValue } from '../commands/types.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { WatchBatch, WatchEvent } from '../watch/watch.ts'
import type { KvEvent, KvPair } from './contract.ts'
import { costOfPair, toPair } from './pair.ts'
import type { WorkBudget } from './work-budget.ts'

/** The most key and value bytes that are copied while a batch is delivered. */
const MAX_COPIED_BYTES = 1 << 20
const EVENT_OVERHEAD_BYTES = 256
/** While all watches together hold this many bytes, their buffers share the copies of new events. */
const MAX_UNSHARED_BYTES = 16 << 20

export interface EventList {
  readonly events: readonly WatchEvent[]
  /** Whether the pairs were copied for one consumer. Otherwise, other watches may share the list. */
  readonly isOwn: boolean
}

interface BufferedEvents {
  readonly lists: readonly EventList[]
  /** The estimated memory. For a large batch, it is a lower bound that exceeds any watch's buffer. */
  readonly bytes: number
}

/**
 * Prepares events for the buffers of watches. An event of the state machine is a view that keeps its
 * whole segment alive, so the events of a small batch are copied. Those of a large batch share their
 * segments, and remain views.
 *
 * Consumers may modify their pairs, so each needs its own copy. If the budget does not allow that
 * now, their buffers share one private copy instead.
 */
export class EventCopies {
  /** The bytes that all watches have received, and their consumers have not read yet. */
  heldBytes: number = 0
  readonly #budget: WorkBudget
  readonly #batches = new WeakMap<readonly WatchEvent[], BufferedEvents>()
  readonly #events = new WeakMap<WatchEvent, WatchEvent>()

  constructor(budget: WorkBudget) {
    this.#budget = budget
  }

  of(batch: WatchBatch): BufferedEvents {
    const count = batch.chunks?.reduce((sum, { length }) => sum + length, 0) ?? batch.events.length
    if (count >= BATCH_SIZE) {
      const lists = (batch.chunks ?? [batch.events]).map((events) => ({ events, isOwn: false }))
      return { lists, bytes: count * EVENT_OVERHEAD_BYTES }
    }
    const { events } = batch
    const known = this.#batches.get(events)
    if (known !== undefined) return known
    let payload = 0
    for (const { kv, prevKv } of events) payload += sizeOf(kv) + (prevKv ? sizeOf(prevKv) : 0)
    const bytes = payload + events.length * EVENT_OVERHEAD_BYTES
    const isSmall = payload <= MAX_COPIED_BYTES
    const mayOwn = isSmall && this.heldBytes < MAX_UNSHARED_BYTES
    if (mayOwn && this.#budget.trySpend(events.length + (payload >> 10)))
      return { lists: [{ events: events.map(copyEvent), isOwn: true }], bytes }
    const copies = isSmall ? events.map((event) => this.#sharedCopy(event)) : events
    const shared = { lists: [{ events: copies, isOwn: false }], bytes }
    this.#batches.set(events, shared)
    return shared
  }

  #sharedCopy(event: WatchEvent): WatchEvent {
    let copy = this.#events.get(event)
    if (copy === undefined) this.#events.set(event, (copy = copyEvent(event)))
    return copy
  }
}

/** Converts an event of a list for its consumer. */
export function toKvEvent(event: WatchEvent, { isOwn }: EventList, hasPrevious: boolean): KvEvent {
  const { type, kv, prevKv } = isOwn ? event : copyEvent(event)
  const pair = kv as KvPair
  return hasPrevious ? { type, pair, previous: prevKv as KvPair | null } : { type, pair }
}

/** The cost of `toKvEvent`, in the units of a `WorkBudget`. */
export function costOfEvent({ kv, prevKv }: WatchEvent, { isOwn }: EventList): number {
  return isOwn ? 1 : costOfPair(kv) + (prevKv ? costOfPair(prevKv) : 0)
}

function copyEvent({ type, kv, prevKv }: WatchEvent): WatchEvent {
  return { type, kv: toPair(kv), prevKv: prevKv && toPair(prevKv) }
}

function sizeOf({ key, value }: KeyValue): number {
  return key.length + value.length
}
