/** The position of a watch in the history: where it resumes, so that no event is lost or repeated. */
import { Event_EventType, type Event, type WatchResponse } from '@coracle/etcd-protocol/wire'
import { revisionOf } from '../kv/answers.ts'
import { type Pair, pairOf } from '../kv/pair.ts'

export interface WatchedEvent {
  readonly type: 'put' | 'delete'
  /** The current pair; after a deletion only the key and the revision. */
  readonly pair: Pair
  /** The previous pair, if requested and if there was one. */
  readonly previous: Pair | null
}

export interface WatchBatch {
  /** Whole revisions, in order. */
  readonly events: readonly WatchedEvent[]
  /** All events up to this revision have been delivered. Another watch continues at the next one. */
  readonly revision: number
}

export class Cursor {
  /** The first revision that was not delivered; 0 until a watch "from now" exists. It never decreases. */
  next: number
  #hasBegun = false
  /** The events of the last revision of a fragment, which the next fragment may continue. */
  #held: WatchedEvent[] = []

  constructor(startRevision: number) {
    this.next = startRevision
  }

  /** What the response lets the watch deliver, if anything. */
  advance(response: WatchResponse): WatchBatch | null {
    if (response.created) return this.#created(revisionOf(response))
    if (response.events.length === 0) return this.#progress(revisionOf(response))
    const events = this.#held
    for (const event of response.events) events.push(eventOf(event))
    // A backlog comes as one response of up to 1,000 revisions. Joining all of it could take gigabytes.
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

  /** A resumed watch is created at the member's revision, before the events that it missed are sent. */
  #created(revision: number): WatchBatch | null {
    this.#held = []
    if (this.#hasBegun) return null
    this.#hasBegun = true
    if (this.next === 0) this.next = revision + 1
    return { events: [], revision: this.next - 1 }
  }

  /** A member that lags reports a revision that the watch has passed. */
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
