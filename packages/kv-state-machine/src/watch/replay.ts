import { assert } from '@coracle/raft-core'
import type { Store } from '../engine/mvcc/store.ts'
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
import { IntervalIndex } from './interval-index.ts'
import { ReplayBatch } from './replay-batch.ts'
import { RoundRobin } from './round-robin.ts'
import type { TurnWork } from './turns.ts'
import type { Stream, Watch } from './watcher.ts'

/** The pace at which watchers that are behind read the history. */
export interface ReplayPace {
  /** Changes read in one turn of the event loop, by all watchers together. */
  readonly changesPerTurn: number
  /** Size of keys and values in one batch. A larger revision gets a batch of its own. */
  readonly batchBytes: number
}

/** The hub as seen by the watchers that are behind. */
export interface Published {
  readonly store: Store
  /** The last published revision. */
  readonly published: number
  /** A part of the next revision was collected: a watcher that caught up now would miss it. */
  readonly isWithinRevision: boolean
}

/** Fixed cost of a read, in changes, so that a turn also ends if many watchers find nothing. */
const READ_COST = 8
/** Visiting this many keys in the index costs as much as reading a change. */
const STEPS_PER_CHANGE = 16

/**
 * Reads the history for the watchers that are behind. One of a key or of a quiet interval gets its
 * own changes by the index. The others scan the log, and share each window that one of them reads.
 *
 * Windows alternate between two choices. The scanner that is furthest behind reaches the others, so
 * that all make one pass together. Round-robin, over streams and over the watchers within each,
 * ensures that none waits for the whole history of another.
 *
 * One batch is under way at a time, and it ends with a whole revision. A watcher advances only when its
 * batch is delivered, so a batch can be dropped at any point: the next one reads the same changes again.
 */
export class Replay implements TurnWork {
  readonly #hub: Published
  readonly #pace: ReplayPace
  /** Streams with watchers that are behind, unless paused. */
  readonly #ready = new RoundRobin<Stream>()
  /** Both change only between two batches. */
  readonly #scanners = new Set<Watch>()
  readonly #scannersByKey = new IntervalIndex<Watch>()
  #isTurnOfLast = false

  constructor(hub: Published, pace: ReplayPace) {
    this.#hub = hub
    this.#pace = pace
  }

  get hasWork(): boolean {
    return (this.#ready.size > 0 || this.#scanners.size > 0) && !this.#hub.isWithinRevision
  }

  /** Updates whether a stream must read history and is allowed to. */
  refresh(stream: Stream): void {
    if (stream.isPaused || stream.behind.size === 0) this.#ready.delete(stream)
    else this.#ready.add(stream)
  }

  /** The work of one turn. */
  *start(): IoTask<void> {
    for (let left = this.#pace.changesPerTurn; left > 0 && this.hasWork;) {
      const watch = this.#next()
      if (watch === undefined) return
      left -= READ_COST + (yield* this.#serve(watch, left))
    }
  }

  #next(): Watch | undefined {
    const last = this.#isTurnOfLast || this.#ready.size === 0 ? this.#lastScanner() : undefined
    this.#isTurnOfLast = false
    if (last !== undefined) return last
    const watch = this.#ready.next()?.behind.next()
    this.#isTurnOfLast = watch !== undefined && this.#scanners.has(watch)
    return watch
  }

  /** The one that is furthest behind. Also drops those that no longer read. */
  #lastScanner(): Watch | undefined {
    let last: Watch | undefined
    for (const watch of this.#scanners) {
      if (!watch.isReading) {
        this.#scanners.delete(watch)
        this.#scannersByKey.remove(watch.bounds, watch)
      } else if (last === undefined || watch.next < last.next) last = watch
    }
    return last
  }

  /** Reads a batch for a watcher, and returns the cost. */
  *#serve(watch: Watch, maxChanges: number): IoTask<number> {
    assert(watch.isReading, 'only a watcher that is behind and not paused reads the history')
    const { store, published } = this.#hub
    // The changes of the compacted revision itself remain, so a watcher may start there, as in etcd.
    if (watch.next < store.compactRevision) {
      watch.cancel()
      watch.sink.compacted(store.compactRevision)
      return 0
    }
    const { bounds } = watch
    const from = store.endOfRevision(watch.next - 1)
    const span = {
      from,
      to: store.endOfRevision(published),
      maxChanges,
      maxBytes: this.#pace.batchBytes,
    }
    if (this.#scanners.has(watch)) {
      // The window begins too late for a scanner that is further behind: it would miss changes.
      const readers = [...this.#scanners].filter(
        (each) => each.isReading && each.next >= watch.next,
      )
      return yield* this.#read(
        watch,
        new ReplayBatch(readers, this.#scannersByKey),
        planAll(store, span),
      )
    }
    const { window, steps } = bounds.single
      ? { window: planKey(store, bounds.from, span), steps: 0 }
      : planInterval(store, bounds, span)
    const cost = Math.floor(steps / STEPS_PER_CHANGE)
    if (window !== null) return cost + (yield* this.#read(watch, ReplayBatch.of(watch), window))
    // The interval is too busy for the index. From its next batch on, the watcher scans the log.
    this.#scanners.add(watch)
    this.#scannersByKey.add(bounds, watch)
    return cost
  }

  /** Reads a window and the rest of its last revision, and delivers them. Returns the cost. */
  *#read(leader: Watch, batch: ReplayBatch, first: HistoryWindow): IoTask<number> {
    const { store } = this.#hub
    const { compactRevision } = store
    const { changesPerTurn, batchBytes } = this.#pace
    // Compaction removes prevKv: a revision must have it in all events or in none.
    const isValid = (): boolean =>
      this.#hub.store === store && store.compactRevision === compactRevision && !leader.isEnded
    // Unless the window is cut, it has all that concerns its watchers up to here, even if it is empty.
    let revision = this.#hub.published
    for (let window = first; window.length > 0;) {
      let changes: FetchedChange[]
      try {
        changes = yield* fetchChanges(store, window, (key) => isValid() && batch.wantsPrevious(key))
      } catch (error) {
        if (isValid()) leader.fail(error)
        return changesPerTurn
      }
      if (!isValid()) return changesPerTurn
      const count = batch.collect(changes)
      if (count === changes.length && !window.isCut) break
      // The batch ends early. A client resumes by revision, so the rest of the last one must go with it.
      const last = changes[count - 1] as FetchedChange
      revision = last.main
      const rest = { from: last.sequence + 1, to: store.endOfRevision(revision) }
      if (rest.from >= rest.to) break
      yield
      if (!isValid()) return changesPerTurn
      window = this.#planRest(leader, { ...rest, maxChanges: changesPerTurn, maxBytes: batchBytes })
    }
    // While the disk was read, the hub may have published more, or begun the next revision without these
    // watchers. Then they stay behind for another batch.
    const isAll = revision === this.#hub.published
    batch.deliver(revision, isAll && !this.#hub.isWithinRevision)
    // A full window uses up the turn. Another costs its share of the changes or of the bytes.
    if (!isAll || first.isCut) return changesPerTurn
    return Math.max(first.length, Math.floor((changesPerTurn * first.bytes) / batchBytes))
  }

  #planRest(leader: Watch, span: Span): HistoryWindow {
    const { store } = this.#hub
    const { bounds } = leader
    if (bounds.single) return planKey(store, bounds.from, span)
    const own = this.#scanners.has(leader) ? null : planInterval(store, bounds, span).window
    return own ?? planAll(store, span)
  }
}
