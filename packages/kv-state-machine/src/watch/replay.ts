import { assert } from '@coracle/raft-core/internal'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import type { IoTask } from '../tasks/task.ts'
import {
  fetchChanges,
  type FetchedChange,
  type HistoryWindow,
  planAll,
  planInterval,
  planKey,
  type Span,
} from './history.ts'
import { ReplayBatch } from './replay-batch.ts'
import { RoundRobin } from './round-robin.ts'
import type { TaskSource } from './task-runner.ts'
import type { Stream, Watch } from './watcher.ts'

/** Limits on how much history is read at a time for watchers that are catching up. */
export interface ReplayLimits {
  /** Maximum changes read per event-loop iteration, across all watchers. */
  readonly changesPerTurn: number
  /** Target batch size in bytes. An oversized revision gets its own batch. */
  readonly batchBytes: number
}

/** The parts of `WatchHub` that history replay needs. */
export interface Published {
  readonly mvcc: MvccStore
  /** The last revision delivered to up-to-date watchers. */
  readonly published: number
  /**
   * True while the events of a revision are being collected. A watcher must not switch to live
   * events during that time, or it would miss part of the revision.
   */
  readonly isWithinRevision: boolean
}

/**
 * The fixed overhead of a history read, in units of changes read. It ensures that empty reads also
 * count towards the work limit per event-loop iteration.
 */
const READ_COST = 8
/** The cost of reading one change, relative to the cost of visiting one index entry. */
const STEPS_PER_CHANGE = 16
/** A read for one watcher never causes a switch to log scanning if it has fewer changes. */
const FEW_CHANGES = 16
/** The changes that concurrent watchers may read separately, however short the history is. */
const MAX_UNSHARED_CHANGES = 16_000

/**
 * Replays history to watchers that are catching up. For a single key or a rarely modified range,
 * changes are found through the index. All other watchers scan the change log, and one scan can
 * serve many watchers.
 *
 * Scheduling alternates between two policies:
 * - Serve the watcher whose log scan is furthest behind. Once it catches up with other watchers,
 *   they share a single scan.
 * - Serve streams and their watchers in round-robin order, so that none is starved.
 *
 * Only one batch is read at a time, and it contains only complete revisions. A watcher's position
 * advances only on delivery, so it is safe to discard a batch and read it again.
 */
export class Replay implements TaskSource {
  readonly #hub: Published
  readonly #pace: ReplayLimits
  /** Streams that are not paused and have watchers that need to catch up. */
  readonly #ready = new RoundRobin<Stream>()
  /**
   * The watchers that catch up by scanning the change log instead of using the index. This set must
   * not change while a batch is being read.
   */
  readonly #scanners = new Set<Watch>()
  #serveSlowestNext = false
  /** The changes that were read for single watchers, since several streams have been catching up. */
  #unshared = 0

  constructor(hub: Published, pace: ReplayLimits) {
    this.#hub = hub
    this.#pace = pace
  }

  get hasWork(): boolean {
    return (this.#ready.size > 0 || this.#scanners.size > 0) && !this.#hub.isWithinRevision
  }

  /**
   * Adds the stream to the ready queue if it can receive historical events, and removes it
   * otherwise.
   */
  refresh(stream: Stream): void {
    if (stream.isPaused || stream.behind.size === 0) this.#ready.delete(stream)
    else this.#ready.add(stream)
    if (this.#ready.size < 2) this.#unshared = 0
  }

  /** Replays history for one event-loop iteration. */
  *start(): IoTask<void> {
    for (let left = this.#pace.changesPerTurn; left > 0 && this.hasWork;) {
      const watch = this.#next()
      if (watch === undefined) return
      left -= READ_COST + (yield* this.#serve(watch, left))
    }
  }

  #next(): Watch | undefined {
    const last =
      this.#serveSlowestNext || this.#ready.size === 0 ? this.#slowestScanner() : undefined
    this.#serveSlowestNext = false
    if (last !== undefined) return last
    const watch = this.#ready.next()?.behind.next()
    this.#serveSlowestNext = watch !== undefined && this.#scanners.has(watch)
    return watch
  }

  /**
   * Returns the log-scanning watcher that is furthest behind. Also removes synced, paused and
   * cancelled watchers from `#scanners`.
   */
  #slowestScanner(): Watch | undefined {
    let last: Watch | undefined
    for (const watch of this.#scanners) {
      if (!watch.isReading) this.#scanners.delete(watch)
      else if (last === undefined || watch.next < last.next) last = watch
    }
    return last
  }

  /**
   * Reads and delivers one batch of history for a watcher. Returns the cost to deduct from the work
   * budget.
   */
  *#serve(watch: Watch, maxChanges: number): IoTask<number> {
    assert(watch.isReading, 'only unsynced, unpaused watchers replay history')
    const { mvcc, published } = this.#hub
    // As in etcd, a watch may start exactly at the compacted revision.
    if (watch.next < mvcc.compactRevision) {
      watch.failAsCompacted(mvcc.compactRevision)
      return 0
    }
    const { bounds, members } = watch.group
    const from = mvcc.endOfRevision(watch.next - 1)
    const span = {
      from,
      to: mvcc.endOfRevision(published),
      maxChanges,
      maxBytes: this.#pace.batchBytes,
    }
    if (this.#scanners.has(watch)) {
      // Share this read with the watchers that are at the same revision or later. Watchers that are
      // further behind would miss events.
      const readers = [...this.#scanners].filter(
        (each) => each.isReading && each.next >= watch.next,
      )
      return yield* this.#read(watch, new ReplayBatch(readers), planAll(mvcc, span))
    }
    const { window, steps } = bounds.single
      ? { window: planKey(mvcc, bounds.from, span), steps: 0 }
      : planInterval(mvcc, bounds, span)
    const cost = Math.floor(steps / STEPS_PER_CHANGE)
    if (window !== null && this.#chargeSeparateRead(window))
      return cost + (yield* this.#read(watch, new ReplayBatch([watch]), window))
    // Separate reads are too expensive, so switch the group's watchers to log scanning.
    for (const member of members) if (member.isReading) this.#scanners.add(member)
    return cost
  }

  /**
   * Each separate read creates its own events, which a slow consumer retains. Once those reads have
   * cost more than a scan of this history, the remaining watchers share one, and this returns false.
   */
  #chargeSeparateRead({ length, span }: HistoryWindow): boolean {
    if (length < FEW_CHANGES || this.#ready.size < 2) return true
    if (this.#unshared > Math.max(span.to - span.from, MAX_UNSHARED_CHANGES)) return false
    this.#unshared += length
    return true
  }

  /**
   * Reads a batch of changes and delivers their events. If the batch stops in the middle of a
   * revision, the rest of that revision is read first. Returns the cost to deduct from the work
   * budget.
   */
  *#read(leader: Watch, batch: ReplayBatch, first: HistoryWindow): IoTask<number> {
    const { mvcc } = this.#hub
    const { compactRevision } = mvcc
    const { changesPerTurn, batchBytes } = this.#pace
    // Discard the batch if a compaction happens while it is being read. Otherwise, some events of a
    // revision could include `prevKv` while others do not.
    const isValid = (): boolean =>
      this.#hub.mvcc === mvcc && mvcc.compactRevision === compactRevision && !leader.isEnded
    // The last revision that this batch covers. It is the latest published revision, unless the
    // batch is truncated below.
    let revision = this.#hub.published
    for (let window = first; window.length > 0;) {
      let changes: FetchedChange[]
      try {
        changes = yield* fetchChanges(mvcc, window, (key) => isValid() && batch.wantsPrevious(key))
      } catch (error) {
        if (isValid()) leader.fail(error)
        return changesPerTurn
      }
      if (!isValid()) return changesPerTurn
      yield* batch.collect(changes)
      if (!isValid()) return changesPerTurn
      if (!window.isTruncated) break
      // The batch was truncated. Finish its last revision, because clients can only resume at
      // revision boundaries.
      const last = changes.at(-1) as FetchedChange
      revision = last.main
      const rest = { from: last.sequence + 1, to: mvcc.endOfRevision(revision) }
      if (rest.from >= rest.to) break
      yield
      if (!isValid()) return changesPerTurn
      window = this.#planRest(leader, { ...rest, maxChanges: changesPerTurn, maxBytes: batchBytes })
    }
    // If more revisions were published during the disk read, these watchers need another batch to
    // catch up.
    const isAll = revision === this.#hub.published
    const isSynced = (): boolean => revision === this.#hub.published && !this.#hub.isWithinRevision
    for (const _ of batch.deliver(revision, isSynced)) {
      yield
      // After a restore, the remaining watchers must read from the new store.
      if (this.#hub.mvcc !== mvcc) return changesPerTurn
    }
    // Compute the batch's cost. A full batch uses the entire budget for this event-loop iteration.
    // The cost of a partial batch is based on its number of changes, bytes or watchers, whichever
    // gives the highest cost.
    if (!isAll || first.isTruncated) return changesPerTurn
    return Math.max(
      first.length,
      batch.size,
      Math.floor((changesPerTurn * first.bytes) / batchBytes),
    )
  }

  #planRest(leader: Watch, span: Span): HistoryWindow {
    const { mvcc } = this.#hub
    const { bounds } = leader.group
    if (this.#scanners.has(leader)) return planAll(mvcc, span)
    if (bounds.single) return planKey(mvcc, bounds.from, span)
    return planInterval(mvcc, bounds, span).window ?? planAll(mvcc, span)
  }
}
