import type { Key } from '../engine/key.ts'
import { toEvent, type FetchedChange } from './history.ts'
import { IntervalIndex } from './interval-index.ts'
import { excludes, type WatchGroup } from './watch-groups.ts'
import type { WatchEvent } from './watch.ts'
import type { Watch } from './watcher.ts'

/** Maximum number of events collected from one history read, across all cohorts. */
const MAX_EVENTS = 16_000

/** The watchers of a group that are at the same revision, and so share their events. */
interface Cohort {
  readonly group: WatchGroup<Watch>
  readonly next: number
  readonly watches: Watch[]
  readonly events: WatchEvent[]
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
      const cohort = byRevision.get(next) ?? { group, next, watches: [], events: [] }
      if (cohort.watches.push(watch) > 1) continue
      byGroup.set(group, byRevision.set(next, cohort))
      this.#cohorts.push(cohort)
      this.#byKey.add(group.bounds, cohort)
    }
    this.size = watches.length
    this.#hasPrevKv = this.#cohorts.some(({ group }) => group.prevKv)
  }

  wantsPrevious(key: Key): boolean {
    return this.#hasPrevKv && this.#byKey.covers(key)
  }

  /**
   * Creates events for the matching watchers, stopping at `MAX_EVENTS`. Returns the number of
   * changes processed, which is at least one.
   */
  collect(changes: readonly FetchedChange[]): number {
    let visits = 0
    for (const [at, change] of changes.entries()) {
      if (visits >= MAX_EVENTS) return at
      // Events are created lazily and shared between cohorts.
      let bare: WatchEvent | null = null
      let full: WatchEvent | null = null
      this.#byKey.forEach(change.key, ({ group, next, events }) => {
        visits += 1
        // Several cohorts share this batch, so it may include revisions that this one does not need.
        if (change.main < next || excludes(group, change.isDelete)) return
        events.push(
          group.prevKv ? (full ??= toEvent(change, true)) : (bare ??= toEvent(change, false)),
        )
      })
    }
    return changes.length
  }

  /**
   * Delivers the collected events and advances the watchers past `revision`. If `isSynced` is true,
   * the watchers have caught up and will receive live events from now on.
   */
  deliver(revision: number, isSynced: boolean): void {
    for (const { watches, events } of this.#cohorts) {
      const batch = { revision, events }
      for (const watch of watches) {
        // A watcher notified earlier in this loop may have paused the stream.
        if (!watch.isReading) continue
        // Skip a watcher that is already past this batch, so that its position does not move
        // backwards.
        if (watch.next > revision + 1) continue
        // Update the watcher before delivering events, because the callback may pause the stream,
        // cancel the watcher or request a progress notification.
        watch.next = revision + 1
        if (isSynced) watch.catchUp()
        if (events.length > 0) watch.deliver(batch)
      }
    }
  }
}
