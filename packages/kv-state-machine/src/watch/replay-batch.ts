import type { Key } from '../engine/key.ts'
import type { Task } from '../tasks/task.ts'
import { costOfDelivery, DELIVERY_WORK_PER_TURN, toBatch } from './batches.ts'
import type { FetchedChange } from './history.ts'
import { IntervalIndex } from './interval-index.ts'
import { type Collector, Matching } from './matching.ts'
import type { WatchGroup } from './watch-groups.ts'
import type { WatchBatch } from './watch.ts'
import type { Watch } from './watcher.ts'

/** The watchers of a group that are at the same revision, and so share their events. */
interface Cohort extends Collector {
  readonly watches: Watch[]
}

/** Historical events collected for some watchers but not yet delivered. */
export class ReplayBatch {
  /** The number of watchers. */
  readonly size: number
  readonly #cohorts: Cohort[] = []
  readonly #byKey = new IntervalIndex<Cohort>()
  readonly #hasPrevKv: boolean

  constructor(watches: readonly Watch[]) {
    const byGroup = new Map<WatchGroup<Watch>, Map<number, Cohort>>()
    for (const watch of watches) {
      const { group, next } = watch
      const byRevision = byGroup.get(group) ?? new Map<number, Cohort>()
      const cohort = byRevision.get(next) ?? { ...group, next, watches: [], chunks: null }
      if (cohort.watches.push(watch) > 1) continue
      byGroup.set(group, byRevision.set(next, cohort))
      this.#cohorts.push(cohort)
      this.#byKey.add(group.bounds, cohort)
    }
    this.size = watches.length
    this.#hasPrevKv = this.#cohorts.some(({ prevKv }) => prevKv)
  }

  wantsPrevious(key: Key): boolean {
    return this.#hasPrevKv && this.#byKey.covers(key)
  }

  /** Creates events for the matching watchers. */
  *collect(changes: readonly FetchedChange[]): Task<void> {
    const matching = new Matching(this.#byKey, changes)
    while (!matching.step()) yield
    matching.commit([])
  }

  /**
   * Delivers the collected events and advances the watchers past `revision`. While `isSynced`
   * returns true, the watchers have caught up and will receive live events from now on.
   */
  *deliver(revision: number, isSynced: () => boolean): Task<void> {
    let previous: WatchBatch | null = null
    let cost = 0
    for (const cohort of this.#cohorts) {
      const batch: WatchBatch | null = cohort.chunks && toBatch(revision, cohort.chunks, previous)
      for (const watch of cohort.watches) {
        if (cost >= DELIVERY_WORK_PER_TURN) {
          yield
          cost = 0
        }
        // A watcher notified earlier in this loop may have paused the stream.
        if (!watch.isReading) continue
        // Skip a watcher that is already past this batch, so that its position does not move
        // backwards.
        if (watch.next > revision + 1) continue
        // Update the watcher before delivering events, because the callback may pause the stream,
        // cancel the watcher or request a progress notification.
        watch.next = revision + 1
        if (isSynced()) watch.catchUp()
        if (batch === null) continue
        watch.deliver(batch)
        cost += costOfDelivery(batch, previous)
        previous = batch
      }
    }
  }
}
