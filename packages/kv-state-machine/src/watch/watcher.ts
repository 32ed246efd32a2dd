import { assert } from '@coracle/raft-core'
import { checkFunction, checkMethods } from '@coracle/raft-core/checks'
import { completeRangeEnd, completeNumber } from '../commands/arguments.ts'
import type { Init } from '../commands/inits.ts'
import { type Bounds, toBounds } from '../engine/key.ts'
import { RoundRobin } from './round-robin.ts'
import type {
  WatchBatch,
  Watcher,
  WatchEvent,
  WatchRequest,
  WatchSink,
  WatchStream,
} from './watch.ts'

/** The hub as seen by a stream and its watchers. */
export interface Hub {
  /** The last revision if it was published; null if publishing lags behind. */
  readonly bookmark: number | null
  /** If publishing lags behind, gives the stream its bookmark when the current revision is published. */
  deferBookmark(stream: Stream, listener: (revision: number) => void): void
  add(watch: Watch): void
  remove(watch: Watch): void
  removeStream(stream: Stream): void
  /** Updates whether the stream must read history and is allowed to. */
  refresh(stream: Stream): void
}

export class Stream implements WatchStream {
  readonly hub: Hub
  readonly schedule: (turn: () => void) => void
  readonly watches: Set<Watch> = new Set()
  /** Watchers of the stream that read history. */
  readonly behind: RoundRobin<Watch> = new RoundRobin()
  /**
   * The first watcher with events of the revision being published; a linked list, because an array
   * per stream would cost as much as everything else done for a watcher.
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
    if (bookmark === null) this.hub.deferBookmark(this, listener)
    else listener(bookmark)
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

  takeMatches(): Watch | null {
    const first = this.firstMatch
    this.firstMatch = null
    this.#lastMatch = null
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
 * A watcher is served by exactly one side at a time: by the hub while it is synced, by the replay while
 * it is behind. It changes sides only between two revisions, and `next` tells the new side where to go on.
 */
export class Watch implements Watcher {
  readonly stream: Stream
  readonly sink: WatchSink
  readonly bounds: Bounds
  readonly prevKv: boolean
  /** The first revision requested, or 0; no bookmark is valid below it. */
  start: number
  /**
   * It needs no revision below this one. While it is behind, this is exactly where it reads on. The hub
   * does not advance it: a synced watcher has had all that was published.
   */
  next: number = 0
  /** Whether it must read history from `next` on. */
  isBehind: boolean = false
  isEnded: boolean = false
  /**
   * Its events of the revision being published. An array with one event is shared: never append to
   * it.
   */
  collected: WatchEvent[] | null = null
  /** The next watcher of the stream with events of the revision being published. */
  nextMatch: Watch | null = null
  readonly #excluded: 'none' | 'puts' | 'deletes' | 'all'
  /** The revision of the last batch that its sink was given. */
  #received = 0

  constructor(stream: Stream, request: WatchRequest, sink: WatchSink) {
    this.stream = stream
    this.sink = sink
    this.bounds = toBounds(request)
    this.start = request.startRevision
    this.prevKv = request.prevKv
    const { noPut, noDelete } = request
    if (noPut) this.#excluded = noDelete ? 'all' : 'puts'
    else this.#excluded = noDelete ? 'deletes' : 'none'
  }

  get bookmark(): number | null {
    const { bookmark } = this.stream.hub
    const isCurrent = bookmark !== null && !this.isBehind && this.start <= bookmark
    return isCurrent && !this.isEnded ? bookmark : null
  }

  get behindFrom(): number | null {
    return this.isBehind ? this.next : null
  }

  /** It is behind, and its stream takes events. */
  get isReading(): boolean {
    return this.isBehind && !this.stream.isPaused
  }

  excludes(isDelete: boolean): boolean {
    if (this.#excluded === 'none') return false
    return this.#excluded === 'all' || (this.#excluded === 'deletes') === isDelete
  }

  /** All events pass here, whichever side has collected them. */
  deliver(batch: WatchBatch): void {
    const first = batch.events[0] as WatchEvent
    assert(first.kv.modRevision > this.#received, 'a watcher receives each revision once, in order')
    this.#received = batch.revision
    this.sink.events(batch)
  }

  takeNextMatch(): Watch | null {
    const next = this.nextMatch
    this.nextMatch = null
    return next
  }

  /** It has received everything before `revision`, which is not published yet. */
  waitFor(revision: number): void {
    this.catchUp()
    this.next = Math.max(this.next, revision)
    // A bookmark below what it has received would make its client ask for those events again.
    this.start = Math.max(this.start, revision - 1)
  }

  /** It must read history from `next` on. */
  fallBehind(next: number): void {
    this.next = next
    this.isBehind = true
    this.stream.behind.add(this)
    this.stream.hub.refresh(this.stream)
  }

  /** The hub serves it from the next revision that it collects. */
  catchUp(): void {
    this.isBehind = false
    this.stream.behind.delete(this)
    this.stream.hub.refresh(this.stream)
  }

  /** Its next events cannot be read. */
  fail(error: unknown): void {
    this.cancel()
    if (this.sink.failed === undefined) throw error
    this.sink.failed(error)
  }

  cancel(): void {
    if (this.isEnded) return
    this.isEnded = true
    this.stream.hub.remove(this)
    this.catchUp()
    this.stream.watches.delete(this)
  }
}
