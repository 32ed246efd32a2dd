/** Tells when what an attempt has read has changed. All who wait share one watch for each space. */
import { detached } from '@coracle/etcd-client/carrier'
import { isTransient } from '../base/errors.ts'
import { type Deferred, deferred, onAbort, pause, RETRY_MS, Scope } from '../base/waiting.ts'
import type { Attempt } from './attempt.ts'
import { Snapshot } from './snapshot.ts'
import type { Store } from './store.ts'

interface Feed {
  readonly scope: Scope
  readonly listeners: Set<Listener>
  /** The listeners have been told of all changes up to here. */
  revision: number
}

interface Listener {
  readonly attempt: Attempt
  readonly revision: number
  /** Resolves with false if changes may have been missed. */
  readonly changed: Deferred<boolean>
}

/** A watch outlives its last listener by this long, since a query that runs again will be back. */
const LINGER_MS = 1_000

export class Changes {
  readonly #store: Store
  readonly #feeds = new Map<string, Feed>()

  constructor(store: Store) {
    this.#store = store
  }

  /** Resolves when something that the attempt has read has been written since, or the signal aborts. */
  async wait(attempt: Attempt, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        if (await this.#listen(attempt, signal)) return
      } catch (error) {
        if (!isTransient(error)) throw error
      }
      await pause(RETRY_MS, signal)
      if (await this.#hasChanged(attempt).catch(unlessTransient)) return
    }
  }

  async #listen(attempt: Attempt, signal: AbortSignal): Promise<boolean> {
    const { revision } = attempt.snapshot
    const listener = { attempt, revision, changed: deferred<boolean>() }
    const { resolve, reject, promise } = listener.changed
    const keys = [...attempt.reads.keys(), ...attempt.scans.map(({ range }) => range.from)]
    const spaces = new Set(keys.map((key) => this.#store.layout.findSpace(key)))
    const feeds = Array.from(
      spaces,
      (space) => this.#feeds.get(space) ?? this.#open(space, revision),
    )
    for (const { listeners } of feeds) listeners.add(listener)
    // A watch that is ahead of the snapshot will not repeat what lies between.
    if (feeds.some((feed) => feed.revision > revision))
      this.#hasChanged(attempt).then((hasChanged) => hasChanged && resolve(true), reject)
    const release = onAbort(signal, () => resolve(true))
    try {
      return await promise
    } finally {
      release()
      for (const { listeners } of feeds) listeners.delete(listener)
    }
  }

  async #hasChanged(attempt: Attempt): Promise<boolean> {
    return !(await attempt.moveTo(new Snapshot(this.#store)))
  }

  #open(space: string, revision: number): Feed {
    const feed = { scope: new Scope(this.#store.closed), listeners: new Set<Listener>(), revision }
    this.#feeds.set(space, feed)
    this.#store.tasks.add(detached(() => this.#follow(space, feed)))
    return feed
  }

  async #follow(space: string, feed: Feed): Promise<void> {
    using scope = feed.scope
    const { listeners } = feed
    const sweeper = setInterval(() => listeners.size === 0 && scope.abort(), LINGER_MS)
    const options = { startRevision: feed.revision + 1, signal: scope.signal }
    try {
      for await (const { events } of this.#store.etcd.watchBatches({ prefix: space }, options))
        for (const { pair } of events) {
          const key = pair.keyText
          feed.revision = pair.modRevision
          for (const { attempt, revision, changed } of listeners)
            if (pair.modRevision > revision && attempt.dependsOn(key)) changed.resolve(true)
        }
      for (const { changed } of listeners) changed.resolve(false)
    } catch (error) {
      for (const { changed } of listeners) changed.reject(error)
    } finally {
      clearInterval(sweeper)
      this.#feeds.delete(space)
    }
  }
}

function unlessTransient(error: unknown): false {
  if (isTransient(error)) return false
  throw error
}
