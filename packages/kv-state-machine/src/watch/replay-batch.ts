import type { Key } from '../engine/key.ts'
import { toEvent, type FetchedChange } from './history.ts'
import { IntervalIndex } from './interval-index.ts'
import type { WatchEvent } from './watch.ts'
import type { Watch } from './watcher.ts'

/** A window ends early when its watchers have this many events together. */
const MAX_EVENTS = 16_000

/** The events that some watchers have read from the history and not received yet. */
export class ReplayBatch {
  readonly #events = new Map<Watch, WatchEvent[]>()
  readonly #byKey: IntervalIndex<Watch>
  readonly #hasPrevKv: boolean

  /** `byKey` has these watchers, and may have others. */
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

  /** Takes the first changes, at least one, and returns their number. */
  collect(changes: readonly FetchedChange[]): number {
    let visits = 0
    for (const [at, change] of changes.entries()) {
      if (visits >= MAX_EVENTS) return at
      // Created on demand, and shared by all watchers.
      let bare: WatchEvent | null = null
      let full: WatchEvent | null = null
      this.#byKey.forEach(change.key, (watch) => {
        visits += 1
        // The window is shared, and may begin before this watcher does.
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

  /** Everything up to `revision` was collected. With `isSynced`, the hub publishes all that follows. */
  deliver(revision: number, isSynced: boolean): void {
    for (const [watch, events] of this.#events) {
      // A watcher notified earlier in this loop may have paused the stream.
      if (!watch.isReading) continue
      // A scanner that is ahead of this window must not go back.
      if (watch.next > revision + 1) continue
      // The state comes first, because the sink may pause, cancel or ask for a bookmark.
      watch.next = revision + 1
      if (isSynced) watch.catchUp()
      if (events.length > 0) watch.deliver({ revision, events })
    }
  }
}
