/**
 * A distributed queue of idle workers. Only the worker at the head watches for new jobs, which
 * avoids a thundering herd. Correctness does not depend on this queue, because jobs are claimed
 * atomically.
 */
import type { CallOptions, Lease } from '@coracle/etcd-client'
import { AbortScope } from '@coracle/etcd-client/internal'
import type { Store } from '../commit/store.ts'
import { encodeKey } from '../format/keys.ts'

/**
 * Base polling interval for idle workers. The interval is multiplied by the worker's position in
 * the idle queue. Polling is a fallback in case the first idle worker is down or cannot run the
 * jobs.
 */
const POLL_MS = 1_000
/** How long an idle worker stays at the head of the queue before the next worker takes over. */
const ROTATION_MS = 1_000

export class IdleWorkerQueue {
  readonly #store: Store
  readonly #space: string
  readonly #lease: Lease
  /** The key that registers this worker as idle, or null if it is not registered. */
  #position: string | null = null
  #hasJoined = false
  #firstSince: number | null = null

  constructor(store: Store, space: string, lease: Lease) {
    this.#store = store
    this.#space = space
    this.#lease = lease
  }

  get isFirst(): boolean {
    return this.#firstSince !== null
  }

  get shouldRotate(): boolean {
    return this.#store.clock.now() >= (this.#firstSince ?? Infinity) + ROTATION_MS
  }

  /**
   * Registers this worker as idle, and waits until it reaches the head of the idle queue. Workers
   * are ordered by `revision`. Resolves early if the polling interval elapses or the signal aborts.
   */
  async wait(revision: number, signal: AbortSignal): Promise<void> {
    const { link } = this.#store
    const lease = this.#lease
    const position = (this.#position ??= this.#space + encodeKey([revision, lease.id.toString(16)]))
    if (!this.#hasJoined)
      await link.txn({ success: [{ put: position, value: '', lease }] }, { signal })
    this.#hasJoined = true
    let ahead: number | null
    do ahead = await this.#awaitMove(position, signal)
    while (ahead !== null && ahead > 0)
    if (ahead === 0) this.#firstSince = this.#store.clock.now()
  }

  async leave(options?: CallOptions): Promise<void> {
    if (this.#position === null) return
    this.#hasJoined = false
    this.#firstSince = null
    await this.#store.link.txn({ success: [{ delete: this.#position }] }, options)
    this.#position = null
  }

  /**
   * Waits for a preceding worker to leave the idle queue. Returns the number of workers still
   * ahead, or null on timeout. The two preceding workers are watched, so that this worker can
   * shorten its polling interval as soon as it is second in the queue.
   */
  async #awaitMove(position: string, signal: AbortSignal): Promise<number | null> {
    const { link, clock } = this.#store
    const nearest = { order: 'descending', limit: 2 } as const
    const { pairs, count, revision } = await link.request(
      (etcd, options) =>
        etcd.range({ from: this.#space, to: position }, { ...options, ...nearest }),
      { signal },
    )
    const furthest = pairs.at(-1)
    if (furthest === undefined) return 0
    // Delete stale idle worker registrations: keys without a lease, which would never expire, and
    // keys left by this worker's own delayed requests.
    const stale = pairs.filter(({ lease }) => lease === 0n || lease === this.#lease.id)
    if (stale.length > 0)
      await link.txn({ success: stale.map(({ key }) => ({ delete: key })) }, { signal })
    using scope = new AbortScope(signal)
    const options = { startRevision: revision + 1, only: 'delete', retry: false } as const
    const follow = async (): Promise<number | null> => {
      const keys = { from: furthest.key, to: position }
      for await (const { events } of link.watch(keys, { ...options, signal: scope.signal }))
        if (events.length > 0) return count - 1
      return null
    }
    const poll = clock.sleep(count * POLL_MS, scope.signal).then(() => null)
    return await Promise.race([follow(), poll])
  }
}
