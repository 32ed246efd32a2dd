/** Tracks a watch's resume revision, so that no event is lost or duplicated. */
import { Event_EventType, type Event, type WatchResponse } from '@coracle/etcd-protocol/wire'
import { revisionOf } from '../kv/answers.ts'
import { type Pair, pairOf } from '../kv/pair.ts'

export interface WatchedEvent {
  readonly type: 'put' | 'delete'
  /** The new key-value pair. For a delete event, only the key and revision are set. */
  readonly pair: Pair
  /** The previous key-value pair, if requested and the key existed. */
  readonly previous: Pair | null
}

export interface WatchBatch {
  /** Events in revision order. A revision is never split across batches. */
  readonly events: readonly WatchedEvent[]
  /** All events up to this revision have been delivered. To resume, watch from `revision + 1`. */
  readonly revision: number
}

export class Cursor {
  /**
   * The next revision to deliver. Never decreases. Without a start revision, it is 0 until the
   * watch is created.
   */
  next: number
  #hasBegun = false
  /** Buffered events from a revision that may continue in the next fragment. */
  #held: WatchedEvent[] = []

  constructor(startRevision: number) {
    this.next = startRevision
  }

  /** Processes a response and returns the batch to deliver, if any. */
  advance(response: WatchResponse): WatchBatch | null {
    if (response.created) return this.#created(revisionOf(response))
    if (response.events.length === 0) return this.#progress(revisionOf(response))
    const events = this.#held
    for (const event of response.events) events.push(eventOf(event))
    // Deliver complete revisions early, because reassembling a 1,000-revision response could use
    // gigabytes.
    const last = events.at(-1)?.pair.modRevision
    const whole = response.fragment
      ? events.findIndex(({ pair }) => pair.modRevision === last)
      : events.length
    const revision = events[whole - 1]?.pair.modRevision
    if (revision === undefined) return null
    this.#held = events.splice(whole)
    this.next = Math.max(this.next, revision + 1)
    return { events, revision }
  }

  /**
   * Does not advance the cursor on resume, because the missed events arrive after the create
   * response.
   */
  #created(revision: number): WatchBatch | null {
    this.#held = []
    if (this.#hasBegun) return null
    this.#hasBegun = true
    if (this.next === 0) this.next = revision + 1
    return { events: [], revision: this.next - 1 }
  }

  /** Ignores stale progress notifications from a lagging member. */
  #progress(revision: number): WatchBatch | null {
    if (revision < this.next || this.#held.length > 0) return null
    this.next = revision + 1
    return { events: [], revision }
  }
}

function eventOf({ type, kv, prev_kv: before }: Event): WatchedEvent {
  return {
    type: type === Event_EventType.DELETE ? 'delete' : 'put',
    pair: pairOf(kv ?? {}),
    previous: before ? pairOf(before) : null,
  }
}
