/**
 * Notifies live queries when the data they read changes. Queries on the same table or index share
 * one etcd watch.
 *
 * A disconnected watch is not resumed from its last revision, because the cluster may have been
 * restored from a backup with different revisions. Instead, a new watch is opened and the data is
 * read again to check for changes.
 */
import { AbortScope, detached, onAbort } from '@coracle/etcd-client/internal'
import { isTransient } from '../base/errors.ts'
import { type Deferred, deferred, RETRY_MS } from '../base/waiting.ts'
import type { Attempt } from './attempt.ts'
import { RangeIndex } from './range-index.ts'
import type { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

interface Feed {
  readonly scope: AbortScope
  readonly listeners: Set<Listener>
  /** The time at which the server confirmed the watch, or Infinity until then. */
  since: number
  /** The last revision delivered to listeners. */
  revision: number
}

interface Listener {
  readonly attempt: Attempt
  readonly feeds: readonly Feed[]
  /**
   * Watch events up to this revision are ignored, because the query has already seen those changes.
   */
  readonly revision: number
  /**
   * Resolves to true when the data changes, or to false if the watch closes and events may have
   * been lost.
   */
  readonly changed: Deferred<boolean>
}

type Moment = Pick<Snapshot, 'begunAt' | 'revision'>

/** How long an unused watch stays open. This lets a live query reuse the watch after it re-runs. */
const LINGER_MS = 1_000

export class ChangeWatcher {
  readonly #store: Store
  readonly #takeSnapshot: () => Snapshot
  readonly #feeds = new Map<string, Feed>()
  /** All listeners, indexed by the keys and ranges they read. */
  readonly #readers = new RangeIndex<Listener>()

  constructor(store: Store, takeSnapshot: () => Snapshot) {
    this.#store = store
    this.#takeSnapshot = takeSnapshot
  }

  /** Resolves when the attempt's read set is modified or the signal aborts. */
  async wait(attempt: Attempt, signal: AbortSignal): Promise<void> {
    const { begunAt, revision } = attempt.snapshot
    attempt.releaseSnapshot()
    while (!signal.aborted) {
      try {
        if (await this.#listen(attempt, { begunAt, revision }, signal)) return
      } catch (error) {
        if (!isTransient(error)) throw error
      }
      await this.#store.clock.sleep(RETRY_MS, signal)
    }
  }

  async #listen(attempt: Attempt, readAt: Moment, signal: AbortSignal): Promise<boolean> {
    const { begunAt, revision } = readAt
    const [keys, ranges] = [[...attempt.reads.keys()], attempt.scans.map(({ range }) => range)]
    const findSpace = (key: string): string => this.#store.layout.findSpace(key)
    const spaces = new Set([...keys, ...ranges.map(({ from }) => from)].map(findSpace))
    const feeds = Array.from(spaces, (space) => this.#feeds.get(space) ?? this.#open(space))
    const isNewer = feeds.every(({ since }) => since < begunAt)
    const listener = {
      attempt,
      feeds,
      revision: isNewer ? revision : 0,
      changed: deferred<boolean>(),
    }
    for (const { listeners } of feeds) listeners.add(listener)
    const forget = this.#readers.add(listener, keys, ranges)
    // Re-read the data if it may have changed after the query ran but before this listener was
    // registered.
    if (!isNewer || feeds.some((feed) => feed.revision > revision)) this.#maybeCompare(listener)
    const release = onAbort(signal, () => listener.changed.resolve(true))
    try {
      return await listener.changed.promise
    } finally {
      release()
      forget()
      for (const { listeners } of feeds) listeners.delete(listener)
    }
  }

  /**
   * Reads the query's data again to detect changes made before the listener was registered. Does
   * nothing until all of the listener's watches are established.
   */
  #maybeCompare({ attempt, feeds, changed }: Listener): void {
    if (feeds.some(({ since }) => since === Infinity)) return
    attempt
      .moveTo(this.#takeSnapshot())
      .finally(() => attempt.releaseSnapshot())
      .then((isSame) => isSame || changed.resolve(true), changed.reject)
  }

  #open(space: string): Feed {
    const { closed, tasks } = this.#store
    const feed = {
      scope: new AbortScope(closed),
      listeners: new Set<Listener>(),
      since: Infinity,
      revision: 0,
    }
    this.#feeds.set(space, feed)
    tasks.add(detached(() => Promise.all([this.#follow(space, feed), this.#endWhenIdle(feed)])))
    return feed
  }

  async #follow(space: string, feed: Feed): Promise<void> {
    const { link, clock } = this.#store
    using scope = feed.scope
    const { listeners } = feed
    try {
      const options = { retry: false, signal: scope.signal }
      for await (const { events } of link.watch({ prefix: space }, options)) {
        if (feed.since === Infinity) {
          feed.since = clock.now()
          for (const listener of listeners) this.#maybeCompare(listener)
        }
        for (const { pair } of events) {
          feed.revision = pair.modRevision
          for (const { revision, changed } of this.#readers.find(pair.keyText))
            if (pair.modRevision > revision) changed.resolve(true)
        }
      }
      for (const { changed } of listeners) changed.resolve(false)
    } catch (error) {
      for (const { changed } of listeners) changed.reject(error)
    } finally {
      this.#feeds.delete(space)
    }
  }

  async #endWhenIdle({ scope, listeners }: Feed): Promise<void> {
    do await this.#store.clock.sleep(LINGER_MS, scope.signal)
    while (listeners.size > 0 && !scope.signal.aborted)
    scope.abort()
  }
}
