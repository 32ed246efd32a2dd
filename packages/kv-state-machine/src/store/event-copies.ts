/** Copies watch events out of the state machine's memory. */
import type { KeyValue } from '../commands/types.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { WatchBatch, WatchEvent } from '../watch/watch.ts'
import type { KvEvent } from './contract.ts'
import { costOfPair, toPair } from './pair.ts'
import type { WorkBudget } from './work-budget.ts'

/** The most key and value bytes that are copied while a batch is delivered. */
const MAX_COPIED_BYTES = 1 << 20
const EVENT_OVERHEAD_BYTES = 256
/** While all watches together hold this many bytes, their buffers share the copies of new events. */
const MAX_UNSHARED_BYTES = 16 << 20

/** A consumer's own event, or a shared event that is converted when the consumer reads it. */
export type Buffered = KvEvent | WatchEvent

interface BufferedEvents {
  readonly lists: readonly (readonly Buffered[])[]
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

  of(batch: WatchBatch, hasPrevious: boolean): BufferedEvents {
    const count = batch.chunks?.reduce((sum, { length }) => sum + length, 0) ?? batch.events.length
    if (count >= BATCH_SIZE)
      return { lists: batch.chunks ?? [batch.events], bytes: count * EVENT_OVERHEAD_BYTES }
    const { events } = batch
    const known = this.#batches.get(events)
    if (known !== undefined) return known
    let payload = 0
    for (const { kv, prevKv } of events) payload += sizeOf(kv) + (prevKv ? sizeOf(prevKv) : 0)
    const bytes = payload + events.length * EVENT_OVERHEAD_BYTES
    const isSmall = payload <= MAX_COPIED_BYTES
    const mayOwn = isSmall && this.heldBytes < MAX_UNSHARED_BYTES
    if (mayOwn && this.#budget.trySpend(events.length + (payload >> 10)))
      return { lists: [events.map((event) => toKvEvent(event, hasPrevious))], bytes }
    const shared = { lists: [isSmall ? events.map((event) => this.#copy(event)) : events], bytes }
    this.#batches.set(events, shared)
    return shared
  }

  #copy(event: WatchEvent): WatchEvent {
    let copy = this.#events.get(event)
    if (copy !== undefined) return copy
    const { type, kv, prevKv } = event
    copy = { type, kv: toPair(kv), prevKv: prevKv && toPair(prevKv) }
    this.#events.set(event, copy)
    return copy
  }
}

/** Whether these buffered events are the consumer's own. The events of a batch are all alike. */
export function areConverted(events: readonly Buffered[]): boolean {
  return 'pair' in (events[0] as Buffered)
}

export function toKvEvent(event: Buffered, hasPrevious: boolean): KvEvent {
  if ('pair' in event) return event
  const { type, prevKv } = event
  const pair = toPair(event.kv)
  return hasPrevious ? { type, pair, previous: prevKv && toPair(prevKv) } : { type, pair }
}

/** The cost of `toKvEvent`, in the units of a `WorkBudget`. */
export function costOfEvent(event: Buffered): number {
  if ('pair' in event) return 1
  return costOfPair(event.kv) + (event.prevKv ? costOfPair(event.prevKv) : 0)
}

function sizeOf({ key, value }: KeyValue): number {
  return key.length + value.length
}
