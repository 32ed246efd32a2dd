import { assert } from '@coracle/raft-core'
import { FETCH_BYTES } from '../engine/log/record-list.ts'
import type { Store } from '../engine/mvcc/store.ts'
import type { Sequence } from '../engine/ref.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import { finish, type IoTask, type Task } from '../tasks/task.ts'
import { BookmarkRequests } from './bookmark-requests.ts'
import { toEvent, fetchChanges, type FetchedChange, planAll } from './history.ts'
import { IntervalIndex } from './interval-index.ts'
import { type Published, Replay, type ReplayPace } from './replay.ts'
import { RoundRobin } from './round-robin.ts'
import { Turns, type TurnWork } from './turns.ts'
import type {
  WatchBatch,
  WatchCounts,
  WatchEvent,
  WatchStream,
  WatchStreamOptions,
} from './watch.ts'
import { type Hub, Stream, type Watch } from './watcher.ts'

/**
 * Fans out events to all watchers of one state machine. Synced watchers are found in the interval
 * tree when a revision is published, while its command is applied. Publishing lags behind the store
 * only after {@link replaceStore}, or while it waits for a slow disk, and catches up in turns.
 *
 * A revision may contain a million changes, so its events are collected in batches and delivered
 * when they are complete. The same applies to reading from the history.
 *
 * A watcher is *behind* (etcd: unsynced) if it needs revisions that were already published: it
 * gets them from {@link Replay}, from `next` on. All other watchers have received everything
 * published.
 *
 * That no watcher misses an event or gets one twice rests on three rules:
 * 1. Revisions are published whole and in order: `#published <= #collecting <= store.revision`, and
 *    only the revision `#collecting` has events that are collected but not delivered.
 * 2. The replay reads up to `#published`, and the hub beyond it, so they never deliver the same revision.
 * 3. A watcher is synced only at the start of a revision. One that would join in the middle is left
 *    behind, and reads that revision from the history.
 */
export class WatchHub implements Hub, Published, TurnWork {
  readonly #pace: ReplayPace
  readonly #index = new IntervalIndex<Watch>()
  readonly #streams = new RoundRobin<Stream>()
  /** The watchers that want previous pairs. */
  readonly #withPrevKv = new IntervalIndex<Watch>()
  readonly #bookmarkRequests = new BookmarkRequests()
  readonly #replay: Replay
  readonly #replaying: Turns
  readonly #publishing: Turns
  /** That of the stream which had the last turn. It outlives its stream. */
  #schedule: WatchStreamOptions['schedule'] = () => {}
  #store: Store
  /** The last published revision. */
  #published: number
  /** The revision whose events are being collected, or the last published one. */
  #collecting: number
  /** The position in the log up to which events were collected. */
  #position: Sequence
  /** The compacted revision at the time of collecting. */
  #compacted: number
  /** Streams with events of the revision being collected. */
  readonly #matched: Stream[] = []
  /** Increased when a window that is being fetched can no longer be published. */
  #epoch = 0
  /** Publishing lags because it had to wait for the disk. */
  #isDelayed = false
  #isPublishing = false

  constructor(store: Store, pace: ReplayPace) {
    this.#store = store
    this.#pace = pace
    this.#published = store.revision
    this.#collecting = store.revision
    this.#position = store.end
    this.#compacted = store.compactRevision
    const schedule = (turn: () => void): void => {
      this.#schedule = this.#streams.next()?.schedule ?? this.#schedule
      this.#schedule(turn)
    }
    this.#replay = new Replay(this, pace)
    this.#replaying = new Turns(this.#replay, schedule)
    this.#publishing = new Turns(this, schedule)
  }

  get store(): Store {
    return this.#store
  }

  get published(): number {
    return this.#published
  }

  get isWithinRevision(): boolean {
    return this.#collecting !== this.#published
  }

  get hasWork(): boolean {
    return this.#published < this.#store.revision
  }

  openStream(options: WatchStreamOptions): WatchStream {
    const stream = new Stream(this, options.schedule)
    this.#streams.add(stream)
    this.#schedule = options.schedule
    return stream
  }

  counts(): WatchCounts {
    let behind = 0
    for (const stream of this.#streams) behind += stream.behind.size
    return { streams: this.#streams.size, watchers: this.#index.size, behind }
  }

  get bookmark(): number | null {
    const isCurrent = this.#published === this.#store.revision && !this.#isPublishing
    return isCurrent ? this.#published : null
  }

  deferBookmark(stream: Stream, listener: (revision: number) => void): void {
    if (this.hasWork && stream.watches.size > 0)
      this.#bookmarkRequests.add(stream, this.#store.revision, listener)
  }

  /** Publishes the changes of the last command. Called after each command. */
  publish(): void {
    if (!this.hasWork) return
    if (this.#index.size === 0) this.#skip()
    else finish(this.publishInBatches())
  }

  /** Publishes the last command, until that is done or has to wait for the disk. */
  *publishInBatches(): Task<void> {
    if (this.#index.size === 0) return
    const turns = this.#publishing
    if (this.#store.revision === this.#published + 1) {
      // The command is not visible to readers yet, so no turn may deliver it.
      turns.isSuspended = true
      while (turns.isRunnable) {
        turns.step()
        if (turns.isRunnable && this.hasWork) yield
      }
      turns.isSuspended = false
      this.#isDelayed = this.hasWork
    }
    turns.wake()
  }

  /** Publishes what the disk has delayed up to a revision, so that synced watchers do not lose it. */
  *publishDelayed(revision: number): IoTask<void> {
    while (this.#isDelayed && this.#published < revision) {
      yield* this.start()
      yield
    }
  }

  /** Switches to a restored store, whose history agrees with the old one where both have it. */
  replaceStore(store: Store): void {
    const published = this.#published
    this.#discardCollected()
    this.#isDelayed = false
    this.#store = store
    if (this.#index.size === 0) return this.#skip()
    // Events that were already delivered are not repeated when the restored store reaches them
    // again.
    if (store.revision < published) this.#rewind(published)
    this.#restartCollecting()
    this.#publishing.wake()
    this.#replaying.wake()
  }

  add(watch: Watch): void {
    if (this.#index.size === 0 && !this.#publishing.isSuspended) this.#skip()
    // While a command is published, readers do not see it yet. So for this watcher it is in the future.
    const seen = this.#publishing.isSuspended ? this.#published : this.#store.revision
    watch.next = watch.start > 0 ? watch.start : seen + 1
    this.#index.add(watch.bounds, watch)
    if (watch.prevKv) this.#withPrevKv.add(watch.bounds, watch)
    // The window in progress may lack the previous pairs of its keys.
    if (watch.prevKv && watch.next <= this.#store.revision) this.#epoch += 1
    // Otherwise it would receive only the rest of the revision being collected.
    if (watch.next <= this.#collecting) watch.fallBehind(watch.next)
  }

  remove(watch: Watch): void {
    this.#index.remove(watch.bounds, watch)
    if (watch.prevKv) this.#withPrevKv.remove(watch.bounds, watch)
  }

  removeStream(stream: Stream): void {
    this.#streams.delete(stream)
    this.#bookmarkRequests.delete(stream)
  }

  refresh(stream: Stream): void {
    this.#replay.refresh(stream)
    this.#replaying.wake()
  }

  /** Counts everything as published without reading it: nobody watches, or all are left to the replay. */
  #skip(): void {
    this.#discardCollected()
    this.#published = this.#store.revision
    this.#collecting = this.#published
    this.#position = this.#store.end
  }

  /** Goes back to the start of the first revision that is not published. */
  #restartCollecting(): void {
    this.#discardCollected()
    this.#collecting = this.#published
    this.#position = this.#store.endOfRevision(this.#published)
    this.#compacted = this.#store.compactRevision
  }

  #discardCollected(): void {
    this.#epoch += 1
    for (const stream of this.#matched)
      for (let watch = stream.takeMatches(); watch !== null; watch = watch.takeNextMatch())
        watch.collected = null
    this.#matched.length = 0
  }

  /** The restored store is older than what was published. Watchers that are ahead of it wait for it. */
  #rewind(published: number): void {
    this.#published = this.#store.revision
    for (const stream of this.#streams) {
      for (const watch of stream.watches) {
        if (watch.isBehind && watch.next <= this.#published) continue
        watch.waitFor(watch.isBehind ? watch.next : published + 1)
      }
    }
  }

  /** Publishes the next window: collects events, and delivers each revision when it is complete. */
  *start(): IoTask<void> {
    const store = this.#store
    const { compactRevision, revision } = store
    if (this.#published + 1 < compactRevision) return this.#leaveToReplay()
    // Compaction removes prevKv: a revision must have it in all events or in none.
    if (compactRevision !== this.#compacted) this.#restartCollecting()
    // The fetch may wait for the disk, and a sink may start watchers. After either, the window counts
    // only if nothing has moved the position or changed what an event must contain.
    const epoch = this.#epoch
    let from = this.#position
    const isValid = (): boolean =>
      this.#epoch === epoch && this.#position === from && store.compactRevision === compactRevision
    const maxChanges = Math.min(BATCH_SIZE, this.#pace.changesPerTurn)
    const window = planAll(store, { from, to: store.end, maxChanges, maxBytes: FETCH_BYTES })
    let changes: FetchedChange[]
    try {
      changes = yield* fetchChanges(
        store,
        window,
        (key) => isValid() && this.#withPrevKv.covers(key),
      )
    } catch {
      // The watchers that need the record meet the error again, and only they fail.
      if (isValid()) this.#leaveToReplay()
      return
    }
    let cost = 0
    for (const change of changes) {
      if (cost >= maxChanges) {
        yield
        cost = 0
      }
      // Only the first change of the next revision shows that a revision is complete.
      if (isValid() && change.main !== this.#collecting) this.#deliver(this.#collecting)
      if (!isValid()) return
      this.#collecting = change.main
      this.#position = from = change.sequence + 1
      cost += Math.max(this.#collect(change), 1)
    }
    if (!window.isCut) this.#deliver(revision)
    else if (from >= store.endOfRevision(this.#collecting)) this.#deliver(this.#collecting)
    this.#replaying.wake()
  }

  /**
   * Unpublished revisions were compacted, or cannot be read. Watchers that need them are cancelled
   * when they try to read.
   */
  #leaveToReplay(): void {
    const next = this.#published + 1
    this.#skip()
    for (const stream of this.#streams) {
      for (const watch of stream.watches) {
        if (watch.isBehind || watch.next > this.#published) continue
        watch.fallBehind(Math.max(watch.next, next))
      }
    }
    this.#replaying.wake()
  }

  /** Collects the event of a change for its watchers, and returns their number. */
  #collect(change: FetchedChange): number {
    let count = 0
    const { key, main, isDelete } = change
    // Created on demand, and shared by all watchers.
    let bare: WatchEvent[] | null = null
    let full: WatchEvent[] | null = null
    this.#index.forEach(key, (watch) => {
      if (watch.isBehind || main < watch.next || watch.excludes(isDelete)) return
      const { stream } = watch
      // A slow client costs no memory: its events stay in the history, and it rereads all of this revision.
      if (stream.isPaused) return watch.fallBehind(main)
      count += 1
      const events = watch.prevKv
        ? (full ??= [toEvent(change, true)])
        : (bare ??= [toEvent(change, false)])
      if (watch.collected === null) {
        if (stream.firstMatch === null) this.#matched.push(stream)
        stream.match(watch)
      }
      collect(watch, events)
    })
    return count
  }

  /**
   * Delivers all events of one revision, stream by stream, so that the messages of a stream can be
   * sent together.
   */
  #deliver(revision: number): void {
    assert(revision >= this.#published, 'revisions are published in order')
    this.#published = revision
    this.#collecting = revision
    // No bookmark is given meanwhile: it would overtake the events of the watchers that come later.
    this.#isPublishing = true
    let batch: WatchBatch = { revision, events: [] }
    for (const stream of this.#matched) {
      let next = stream.takeMatches()
      while (next !== null) {
        const watch = next
        next = watch.takeNextMatch()
        const events = watch.collected ?? []
        watch.collected = null
        if (watch.isEnded || watch.isBehind) continue
        if (batch.events !== events) batch = { revision, events }
        // A watcher notified earlier in this loop may have paused the stream.
        if (stream.isPaused) watch.fallBehind(revision)
        else watch.deliver(batch)
      }
    }
    this.#isPublishing = false
    this.#matched.length = 0
    this.#bookmarkRequests.answer(revision, this.#store.revision)
  }
}

/** Adds an event for a watcher. The first array is shared, and copied for the second event. */
function collect(watch: Watch, events: WatchEvent[]): void {
  const { collected } = watch
  if (collected === null) watch.collected = events
  else if (collected.length === 1) watch.collected = [...collected, ...events]
  else collected.push(...events)
}
