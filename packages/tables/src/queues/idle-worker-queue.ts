/**
 * Queues idle workers so that only the first watches for new jobs, which avoids a thundering herd.
 * This is only an optimisation: claims are still validated.
 */
import type { CallOptions, Lease } from '@coracle/etcd-client'
import { Scope } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'
import { encodeKey } from '../format/keys.ts'

/**
 * Fallback polling interval, multiplied by the number of workers ahead. Needed because the first
 * worker may be down or unable to run the due jobs.
 */
const POLL_MS = 1_000
/** How long an idle worker stays at the head of the queue before the next worker takes over. */
const ROTATION_MS = 1_000

export class IdleWorkerQueue {
  readonly #store: Store
  readonly #space: string
  readonly #lease: Lease
  /** This worker's key in the idle queue, or null if the key is known not to exist. */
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
   * Joins the queue if necessary, ordered by `revision`. Resolves when this worker is first, a
   * fallback poll is due or the signal aborts.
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
   * Waits for the queue to advance. Returns the number of workers still ahead, or null on timeout.
   * Watches the two workers directly ahead, to detect when this worker moves into second place.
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
    // Remove stale queue entries: entries without a lease, and duplicates left by this worker's
    // delayed requests.
    const stale = pairs.filter(({ lease }) => lease === 0n || lease === this.#lease.id)
    if (stale.length > 0)
      await link.txn({ success: stale.map(({ key }) => ({ delete: key })) }, { signal })
    using scope = new Scope(signal)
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
