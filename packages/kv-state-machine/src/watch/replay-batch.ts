import type { Key } from '../engine/key.ts'
import { toEvent, type FetchedChange } from './history.ts'
import { IntervalIndex } from './interval-index.ts'
import type { WatchEvent } from './watch.ts'
import type { Watch } from './watcher.ts'

/** Maximum number of events collected from one history read, across all watchers. */
const MAX_EVENTS = 16_000

/** Historical events collected for a group of watchers but not yet delivered. */
export class ReplayBatch {
  readonly #events = new Map<Watch, WatchEvent[]>()
  readonly #byKey: IntervalIndex<Watch>
  readonly #hasPrevKv: boolean

  /** `byKey` must contain all of `watches`, and may contain other watchers too. */
  constructor(watches: readonly Watch[], byKey: IntervalIndex<Watch>) {
    for (const watch of watches) this.#events.set(watch, [])
    this.#byKey = byKey
    this.#hasPrevKv = watches.some(({ prevKv }) => prevKv)
  }

  static of(watch: Watch): ReplayBatch {
    const byKey = new IntervalIndex<Watch>()
    byKey.add(watch.bounds, watch)
    return new ReplayBatch([watch], byKey)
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
      // Events are created lazily and shared between watchers.
      let bare: WatchEvent | null = null
      let full: WatchEvent | null = null
      this.#byKey.forEach(change.key, (watch) => {
        visits += 1
        // Several watchers share this batch, so it may include revisions that this watcher does not
        // need.
        if (change.main < watch.next || watch.excludes(change.isDelete)) return
        this.#events
          .get(watch)
          ?.push(
            watch.prevKv ? (full ??= toEvent(change, true)) : (bare ??= toEvent(change, false)),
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
    for (const [watch, events] of this.#events) {
      // A watcher notified earlier in this loop may have paused the stream.
      if (!watch.isReading) continue
      // Skip a watcher that is already past this batch, so that its position does not move
      // backwards.
      if (watch.next > revision + 1) continue
      // Update the watcher before delivering events, because the callback may pause the stream,
      // cancel the watcher or request a progress notification.
      watch.next = revision + 1
      if (isSynced) watch.catchUp()
      if (events.length > 0) watch.deliver({ revision, events })
    }
  }
}
