import { checkFunction, checkMethods } from '@coracle/raft-core/checks'
import { assert, catchRejection, guardCallback, warnOfFailure } from '@coracle/raft-core/internal'
import { completeRangeEnd, completeNumber } from '../commands/arguments.ts'
import type { Init } from '../commands/inits.ts'
import { RoundRobin } from './round-robin.ts'
import type { WatchGroup } from './watch-groups.ts'
import type {
  WatchBatch,
  Watcher,
  WatchEvent,
  WatchRequest,
  WatchSink,
  WatchStream,
} from './watch.ts'

/** The parts of `WatchHub` that streams and watchers use. */
export interface Hub {
  /** The number of watchers that are catching up from history. */
  behindCount: number
  /**
   * The store's current revision, or null if some of the events up to that revision are still
   * undelivered.
   */
  readonly bookmark: number | null
  /**
   * Delays a progress notification until the events of the current revision have been delivered.
   */
  deferBookmark(stream: Stream, listener: (revision: number) => void): void
  /** Adds a new watcher to its group, and returns that group. */
  join(request: WatchRequest, watch: Watch): WatchGroup<Watch>
  /** Determines the first revision of a watcher that has joined its group. */
  add(watch: Watch): void
  remove(watch: Watch): void
  removeStream(stream: Stream): void
  /**
   * Called when a stream is paused or resumed, or when one of its watchers falls behind or catches
   * up.
   */
  refresh(stream: Stream): void
}

export class Stream implements WatchStream {
  readonly hub: Hub
  readonly schedule: (turn: () => void) => void
  readonly watches: Set<Watch> = new Set()
  /** The watchers in this stream that are catching up from history. */
  readonly behind: RoundRobin<Watch> = new RoundRobin()
  /**
   * The head of a linked list of watchers with pending events. A linked list avoids allocating an
   * array for each stream on every write.
   */
  firstMatch: Watch | null = null
  #lastMatch: Watch | null = null
  isPaused: boolean = false
  #isDisposed = false

  constructor(hub: Hub, schedule: (turn: () => void) => void) {
    this.hub = hub
    this.schedule = schedule
  }

  get bookmark(): number | null {
    const { bookmark } = this.hub
    if (bookmark === null || this.watches.size === 0) return null
    for (const watch of this.watches) if (watch.bookmark === null) return null
    return bookmark
  }

  requestBookmark(listener: (revision: number) => void): void {
    checkFunction('listener', listener)
    const { bookmark } = this
    const guarded = guardCallback(listener, warnOfFailure('requestBookmark'))
    if (bookmark === null) this.hub.deferBookmark(this, guarded)
    else guarded(bookmark)
  }

  watch(init: Init<WatchRequest, 'key'>, sink: WatchSink): Watcher {
    const request = completeWatch(init)
    checkMethods('sink', sink, ['events', 'compacted'])
    if (this.#isDisposed) throw new TypeError('cannot watch: the watch stream is disposed')
    const watch = new Watch(this, request, sink)
    this.watches.add(watch)
    this.hub.add(watch)
    return watch
  }

  match(watch: Watch): void {
    if (this.#lastMatch === null) this.firstMatch = watch
    else this.#lastMatch.nextMatch = watch
    this.#lastMatch = watch
  }

  takeMatch(): Watch | null {
    const first = this.firstMatch
    if (first === null) return null
    this.firstMatch = first.nextMatch
    first.nextMatch = null
    if (this.firstMatch === null) this.#lastMatch = null
    return first
  }

  pause(): void {
    this.isPaused = true
    this.hub.refresh(this)
  }

  resume(): void {
    this.isPaused = false
    this.hub.refresh(this)
  }

  [Symbol.dispose](): void {
    this.close()
  }

  close(): void {
    this.#isDisposed = true
    for (const watch of this.watches) watch.cancel()
    this.hub.removeStream(this)
  }
}

function completeWatch(request: Init<WatchRequest, 'key'>): WatchRequest {
  const rangeEnd = completeRangeEnd(request)
  const startRevision = completeNumber('startRevision', request.startRevision)
  const { key, prevKv = false, noPut = false, noDelete = false } = request
  return { key, rangeEnd, startRevision, prevKv, noPut, noDelete }
}

/**
 * A watcher receives live events when it is up to date, and historical events when it is catching
 * up. It switches between the two modes only at revision boundaries, and `next` tracks its
 * position.
 */
export class Watch implements Watcher {
  readonly stream: Stream
  readonly sink: WatchSink
  readonly group: WatchGroup<Watch>
  /** The requested start revision, or 0. Progress notifications never report a lower revision. */
  start: number
  /**
   * The lowest revision that the watcher should receive. It is updated while the watcher catches up
   * from history, but not for live events.
   */
  next: number = 0
  /** True if the watcher is unsynced and must replay history from `next`. */
  isBehind: boolean = false
  isEnded: boolean = false
  /** The events of the revision that is being delivered, shared with other watchers. */
  collected: WatchBatch | null = null
  /** Next entry in the stream's list of watchers with pending events. */
  nextMatch: Watch | null = null
  /** Revision of the last delivered batch. */
  #received = 0

  constructor(stream: Stream, request: WatchRequest, sink: WatchSink) {
    this.stream = stream
    this.sink = sink
    this.start = request.startRevision
    this.group = stream.hub.join(request, this)
  }

  get bookmark(): number | null {
    const { bookmark } = this.stream.hub
    const isCurrent = bookmark !== null && !this.isBehind && this.start <= bookmark
    return isCurrent && !this.isEnded ? bookmark : null
  }

  get behindFrom(): number | null {
    return this.isBehind ? this.next : null
  }

  /** Whether the watcher needs historical events and its stream is not paused. */
  get isReading(): boolean {
    return this.isBehind && !this.stream.isPaused
  }

  /** Delivers a batch to the sink. Used for both live and replayed events. */
  deliver(batch: WatchBatch): void {
    const first = (batch.chunks?.[0] ?? batch.events)[0] as WatchEvent
    assert(first.kv.modRevision > this.#received, 'a watcher receives each revision once, in order')
    this.#received = batch.revision
    try {
      catchRejection(this.sink.events(batch), this.#onSinkError)
    } catch (error) {
      this.#onSinkError(error)
    }
  }

  /** Cancels the watcher, because its sink may have missed events. */
  readonly #onSinkError = (error: unknown): void => {
    if (this.isEnded || this.sink.failed === undefined) warnOfFailure('events')(error)
    else this.fail(error)
    this.cancel()
  }

  /**
   * Skips all events before `revision`. Used after the store is restored to an older revision, so
   * that the watcher does not receive events twice.
   */
  waitFor(revision: number): void {
    this.catchUp()
    this.next = Math.max(this.next, revision)
    // Progress notifications must not go backwards, or a client that resumes would receive
    // duplicate events.
    this.start = Math.max(this.start, revision - 1)
  }

  /** Switches the watcher from live events to history replay, starting at revision `next`. */
  fallBehind(next: number): void {
    this.next = next
    if (!this.isBehind) this.stream.hub.behindCount += 1
    this.isBehind = true
    this.stream.behind.add(this)
    this.stream.hub.refresh(this.stream)
  }

  /** Marks the watcher as synced, so that it receives live events. */
  catchUp(): void {
    if (this.isBehind) this.stream.hub.behindCount -= 1
    this.isBehind = false
    this.stream.behind.delete(this)
    this.stream.hub.refresh(this.stream)
  }

  /** Cancels the watcher after a read error. */
  fail(error: unknown): void {
    this.cancel()
    if (this.sink.failed === undefined) throw error
    guardCallback(() => this.sink.failed?.(error), warnOfFailure('failed'))()
  }

  /** Cancels the watcher, because its next revision was compacted. */
  failAsCompacted(compactRevision: number): void {
    this.cancel()
    guardCallback(() => this.sink.compacted(compactRevision), warnOfFailure('compacted'))()
  }

  cancel(): void {
    if (this.isEnded) return
    this.isEnded = true
    this.stream.hub.remove(this)
    this.catchUp()
    this.stream.watches.delete(this)
  }
}
