import { assert } from '@coracle/raft-core/internal'
import { FETCH_BYTES } from '../engine/log/record-list.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import type { Sequence } from '../engine/ref.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { IoTask, Task } from '../tasks/task.ts'
import { costOfDelivery, DELIVERY_WORK_PER_TURN, toBatch } from './batches.ts'
import { BookmarkRequests } from './bookmark-requests.ts'
import { fetchChanges, type FetchedChange, planAll } from './history.ts'
import { collectOne, Matching } from './matching.ts'
import { type Published, Replay, type ReplayLimits } from './replay.ts'
import { RoundRobin } from './round-robin.ts'
import { TaskRunner, type TaskSource } from './task-runner.ts'
import { type WatchGroup, WatchGroups } from './watch-groups.ts'
import type {
  WatchBatch,
  WatchCounts,
  WatchRequest,
  WatchStream,
  WatchStreamOptions,
} from './watch.ts'
import { type Hub, Stream, type Watch } from './watcher.ts'

/**
 * Delivers events to all watchers of a state machine.
 *
 * Watchers that are up to date normally receive a revision's events while its command is being
 * applied. After a snapshot restore or a slow disk read, delivery continues in the background
 * instead. A revision can contain a million changes, so its events are collected in batches and
 * then delivered together. If that is too much work for one event-loop iteration, the remaining
 * watchers receive them in the background, before the next revision is collected.
 *
 * Watchers that need older revisions (`isBehind`) are served from history by {@link Replay}.
 *
 * Three invariants guarantee exactly-once delivery:
 * 1. Revisions are published atomically and in order:
 *    `#published <= #collecting <= store.revision`. Events are buffered only for revision
 *    `#collecting`.
 * 2. `Replay` delivers revisions up to `#published`, and this class delivers later revisions.
 * 3. A watcher switches to live events only between revisions. If it is added while a revision is
 *    being collected, it reads that revision from history.
 */
export class WatchHub implements Hub, Published, TaskSource {
  /** The work done for up-to-date watchers. A unit is about one delivery of a small batch. */
  deliveries: number = 0
  behindCount: number = 0
  readonly #pace: ReplayLimits
  readonly #groups = new WatchGroups<Watch>()
  readonly #streams = new RoundRobin<Stream>()
  readonly #bookmarkRequests = new BookmarkRequests()
  readonly #replay: Replay
  readonly #replaying: TaskRunner
  readonly #publishing: TaskRunner
  /**
   * Schedules background work for all streams. This is one stream's `schedule` option, which must
   * keep working after that stream closes.
   */
  #schedule: WatchStreamOptions['schedule'] = () => {}
  #mvcc: MvccStore
  /** The last revision delivered to up-to-date watchers, apart from those in `#pending`. */
  #published: number
  /**
   * The revision whose events are being collected, or `#published` if no revision is in progress.
   */
  #collecting: number
  /** The sequence number of the next change to convert to watch events. */
  #position: Sequence
  /**
   * The compacted revision as last seen by this class. Used to detect a compaction while events are
   * being collected.
   */
  #compacted: number
  /** Groups with pending events in the current revision. */
  readonly #matched: WatchGroup<Watch>[] = []
  /** The streams that have yet to receive the events of `#pendingRevision`, in reverse order. */
  #pending: Stream[] = []
  #pendingRevision = 0
  /** A generation counter, incremented to invalidate in-flight disk reads. */
  #epoch = 0
  /** Incremented when a new watcher may need previous values that a read has not loaded. */
  #prevKvEpoch = 0
  /** True if event delivery is lagging because of a slow disk read or its amount of work. */
  #isDelayed = false

  constructor(mvcc: MvccStore, pace: ReplayLimits) {
    this.#mvcc = mvcc
    this.#pace = pace
    this.#published = mvcc.revision
    this.#collecting = mvcc.revision
    this.#position = mvcc.end
    this.#compacted = mvcc.compactRevision
    const schedule = (turn: () => void): void => {
      this.#schedule = this.#streams.next()?.schedule ?? this.#schedule
      this.#schedule(turn)
    }
    this.#replay = new Replay(this, pace)
    this.#replaying = new TaskRunner(this.#replay, schedule)
    this.#publishing = new TaskRunner(this, schedule)
  }

  get mvcc(): MvccStore {
    return this.#mvcc
  }

  get published(): number {
    return this.#published
  }

  get isWithinRevision(): boolean {
    return this.#collecting !== this.#published
  }

  get hasWork(): boolean {
    return this.#published < this.#mvcc.revision || this.#pending.length > 0
  }

  openStream(options: WatchStreamOptions): WatchStream {
    const stream = new Stream(this, options.schedule)
    this.#streams.add(stream)
    this.#schedule = options.schedule
    return stream
  }

  counts(): WatchCounts {
    return { streams: this.#streams.size, watchers: this.#groups.size, behind: this.behindCount }
  }

  get bookmark(): number | null {
    // A progress notification must not overtake undelivered events.
    const isCurrent = this.#published === this.#mvcc.revision && this.#pending.length === 0
    return isCurrent ? this.#published : null
  }

  deferBookmark(stream: Stream, listener: (revision: number) => void): void {
    if (this.hasWork && stream.watches.size > 0)
      this.#bookmarkRequests.add(stream, this.#mvcc.revision, listener)
  }

  /**
   * Delivers the last command's events to watchers. Called after each command. If this requires a
   * slow disk read or too much work, delivery continues in the background.
   */
  publish(): void {
    if (!this.hasWork) return
    if (this.#groups.size === 0) return this.#skip()
    const runner = this.#publishing
    if (this.#mvcc.revision === this.#published + 1) {
      const limit = this.deliveries + DELIVERY_WORK_PER_TURN
      while (runner.isRunnable && this.deliveries < limit) runner.step()
      this.#isDelayed = this.hasWork
    }
    runner.wake()
  }

  /** Whether delivery lags because of its amount of work, and is not waiting for the disk. */
  get isOverloaded(): boolean {
    return this.#isDelayed && this.#publishing.isRunnable
  }

  /** Delivers events until the overload has ended. The next command waits for this, or the lag would grow. */
  *endOverload(): Task<void> {
    for (yield; this.isOverloaded; yield) this.#publishing.step()
  }

  /** Like `publish`, for a large command that is not visible to readers until this task returns. */
  *publishInBatches(): Task<void> {
    if (this.#groups.size === 0) return
    const runner = this.#publishing
    const { revision } = this.#mvcc
    if (revision === this.#published + 1) {
      // Pause background delivery while this loop runs, and do not yield after the first delivery.
      // Otherwise, watchers could receive events before the write is visible to readers.
      runner.isSuspended = true
      while (runner.isRunnable && this.#published < revision) {
        runner.step()
        if (runner.isRunnable && this.#published < revision) yield
      }
      runner.isSuspended = false
      this.#isDelayed = this.hasWork
    }
    runner.wake()
  }

  /**
   * Delivers any delayed events up to `revision`. Called before a compaction, which would otherwise
   * discard them.
   */
  *publishDelayed(revision: number): IoTask<void> {
    const isPending = (): boolean => this.#pending.length > 0 && this.#pendingRevision <= revision
    while (this.#isDelayed && (this.#published < revision || isPending())) {
      yield* this.start()
      yield
    }
  }

  /**
   * Called when the store has skipped the revisions after `from`. That compacts its history, but the
   * watchers that were waiting for the next revision have missed nothing. Any other watcher is
   * cancelled.
   */
  skipRevisions(from: number): void {
    if (this.#published !== from) return
    for (const stream of this.#streams)
      for (const watch of stream.watches)
        if (!watch.isBehind && watch.next <= from + 1) watch.next = this.#mvcc.revision + 1
  }

  /**
   * Switches to a store restored from a snapshot. Revisions that exist in both stores must be
   * identical.
   */
  replaceStore(mvcc: MvccStore): void {
    const published = this.#published
    this.#discardCollected()
    this.#leavePendingToReplay()
    this.#isDelayed = false
    this.#mvcc = mvcc
    if (this.#groups.size === 0) return this.#skip()
    // Avoid redelivering events if the restored store is at an older revision.
    if (mvcc.revision < published) this.#rewind(published)
    this.#restartCollecting()
    this.#publishing.wake()
    this.#replaying.wake()
  }

  join(request: WatchRequest, watch: Watch): WatchGroup<Watch> {
    if (this.#groups.size === 0 && !this.#publishing.isSuspended) this.#skip()
    return this.#groups.join(request, watch)
  }

  add(watch: Watch): void {
    // By default, a watcher starts after the last revision visible to readers. A revision whose
    // events are still being delivered is not visible yet, so the new watcher must receive those
    // events.
    const seen = this.#publishing.isSuspended ? this.#published : this.#mvcc.revision
    watch.next = watch.start > 0 ? watch.start : seen + 1
    // Restart any read that is in flight. It began before this watcher existed, so it may not load
    // the previous values that the watcher needs.
    if (watch.group.prevKv && watch.next <= this.#mvcc.revision) this.#prevKvEpoch += 1
    // If live delivery has already reached the start revision, the watcher must catch up from
    // history to avoid missing events.
    if (watch.next <= this.#collecting) watch.fallBehind(watch.next)
  }

  remove(watch: Watch): void {
    this.#groups.leave(watch.group, watch)
  }

  removeStream(stream: Stream): void {
    this.#streams.delete(stream)
    this.#bookmarkRequests.delete(stream)
  }

  refresh(stream: Stream): void {
    this.#replay.refresh(stream)
    this.#replaying.wake()
  }

  /**
   * Advances to the current revision without creating events. Used when no up-to-date watcher needs
   * the events.
   */
  #skip(): void {
    this.#discardCollected()
    this.#published = this.#mvcc.revision
    this.#collecting = this.#published
    this.#position = this.#mvcc.end
  }

  /** Discards the collected events and starts again at the first undelivered revision. */
  #restartCollecting(): void {
    this.#discardCollected()
    this.#collecting = this.#published
    this.#position = this.#mvcc.endOfRevision(this.#published)
    this.#compacted = this.#mvcc.compactRevision
  }

  #discardCollected(): void {
    this.#epoch += 1
    for (const group of this.#matched) group.chunks = null
    this.#matched.length = 0
  }

  /**
   * Handles a restore to an older revision. Watchers that are ahead wait for the store to catch up.
   */
  #rewind(published: number): void {
    this.#published = this.#mvcc.revision
    for (const stream of this.#streams) {
      for (const watch of stream.watches) {
        if (watch.isBehind && watch.next <= this.#published) continue
        watch.waitFor(watch.isBehind ? watch.next : published + 1)
      }
    }
  }

  /**
   * Reads the next batch of changes and collects their events. Each revision is delivered as soon
   * as all of its events are collected.
   */
  *start(): IoTask<void> {
    if (this.#pending.length > 0) return this.#deliverPending()
    const mvcc = this.#mvcc
    const { compactRevision, revision } = mvcc
    if (this.#published + 1 < compactRevision) return this.#leaveToReplay()
    // If a compaction happened, collect the current revision again. Otherwise, some of its events
    // could include `prevKv` while others do not.
    if (compactRevision !== this.#compacted) this.#restartCollecting()
    // The state can change during the disk read or a watcher callback, so check afterwards that the
    // batch is still valid.
    const epoch = this.#epoch
    const prevKvEpoch = this.#prevKvEpoch
    let from = this.#position
    const isCurrent = (): boolean =>
      this.#epoch === epoch &&
      this.#position === from &&
      mvcc.compactRevision === compactRevision &&
      this.#pending.length === 0
    const isValid = (): boolean => isCurrent() && this.#prevKvEpoch === prevKvEpoch
    const maxChanges = Math.min(BATCH_SIZE, this.#pace.changesPerTurn)
    const window = planAll(mvcc, { from, to: mvcc.end, maxChanges, maxBytes: FETCH_BYTES })
    let changes: FetchedChange[]
    try {
      changes = yield* fetchChanges(
        mvcc,
        window,
        (key) => isValid() && this.#groups.withPrevKv.covers(key),
      )
    } catch {
      // Let each watcher catch up from history instead. The read error then affects only the
      // watchers that need the unreadable record.
      if (isValid()) this.#leaveToReplay()
      return
    }
    let limit = this.deliveries + maxChanges
    for (let at = 0; at < changes.length;) {
      if (this.deliveries >= limit) {
        yield
        limit = this.deliveries + maxChanges
      }
      const first = at
      const change = changes[at] as FetchedChange
      const { main } = change
      // A change from a new revision means that the previous revision is complete.
      if (isValid() && main !== this.#collecting) this.#deliver(this.#collecting)
      if (!isValid()) return
      while (changes[at]?.main === main) at += 1
      this.#collecting = main
      let matches: number
      if (at - first === 1) matches = collectOne(this.#groups.byKey, change, this.#matched)
      else {
        const matching = new Matching(this.#groups.byKey, changes.slice(first, at))
        while (!matching.step()) {
          this.deliveries += DELIVERY_WORK_PER_TURN
          yield
          // A new watcher reads this revision from history. Starting again for each would never end.
          if (!isCurrent()) return
        }
        matching.commit(this.#matched)
        matches = matching.members.length
      }
      this.#position = from = (changes[at - 1] as FetchedChange).sequence + 1
      this.deliveries += Math.max(matches, at - first)
    }
    if (!window.isTruncated) this.#deliver(revision)
    else if (from >= mvcc.endOfRevision(this.#collecting)) this.#deliver(this.#collecting)
    this.#replaying.wake()
  }

  /**
   * Makes the up-to-date watchers catch up from history. Called when undelivered revisions were
   * compacted or cannot be read. History replay then cancels only the watchers that need the
   * missing data.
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

  /** Passes each group's collected events to its up-to-date watchers, and returns their streams. */
  #assign(collected: number, revision: number): Stream[] {
    const streams: Stream[] = []
    let batch: WatchBatch | null = null
    for (const group of this.#matched) {
      batch = toBatch(revision, group.chunks ?? [], batch)
      group.chunks = null
      this.deliveries += group.members.size
      for (const watch of group.members) {
        if (watch.isBehind || collected < watch.next) continue
        if (watch.stream.firstMatch === null) streams.push(watch.stream)
        watch.stream.match(watch)
        watch.collected = batch
      }
    }
    this.#matched.length = 0
    return streams
  }

  /** Publishes the collected events, which complete all revisions up to `revision`. */
  #deliver(revision: number): void {
    assert(revision >= this.#published, 'revisions are published in order')
    this.#pendingRevision = this.#collecting
    this.#published = revision
    this.#collecting = revision
    this.#pending = this.#assign(this.#pendingRevision, revision).toReversed()
    this.#deliverPending()
  }

  /** Delivers events grouped by stream, so that each stream's messages can be batched. */
  #deliverPending(): void {
    let previous: WatchBatch | null = null
    let cost = 0
    for (let watch = this.#nextPending(); watch !== null; watch = this.#nextPending()) {
      const batch = watch.collected as WatchBatch
      watch.collected = null
      if (watch.isEnded) continue
      // Do not buffer events for a slow client. It will replay this revision from history.
      if (watch.stream.isPaused) watch.fallBehind(this.#pendingRevision)
      else watch.deliver(batch)
      const work = costOfDelivery(batch, previous)
      previous = batch
      // The first unit was counted when the batch was assigned.
      this.deliveries += work - 1
      if ((cost += work) >= DELIVERY_WORK_PER_TURN) return
    }
    this.#bookmarkRequests.answer(this.#published, this.#mvcc.revision)
  }

  #leavePendingToReplay(): void {
    for (let watch = this.#nextPending(); watch !== null; watch = this.#nextPending()) {
      watch.collected = null
      if (!watch.isEnded) watch.fallBehind(this.#pendingRevision)
    }
  }

  /** A stream stays in `#pending` while its last watcher is called, which may request progress. */
  #nextPending(): Watch | null {
    for (; this.#pending.length > 0; this.#pending.pop()) {
      const watch = (this.#pending.at(-1) as Stream).takeMatch()
      if (watch !== null) return watch
    }
    return null
  }
}
