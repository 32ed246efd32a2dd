/**
 * If all idle workers followed the queue, each job would make them all read it, and race for it. So they wait in a
 * line, and only the first follows the queue. Claims are compared all the same: safety never rests on the line.
 */
import type { CallOptions, Lease } from '@coracle/etcd-client'
import { Scope } from '../base/waiting.ts'
import type { Store } from '../commit/store.ts'
import { encodeKey } from '../format/keys.ts'

/**
 * The first may be dead, or unable to take what is due. So the second looks at the queue this often, the third
 * half as often, and so on.
 */
const PATROL_MS = 1_000
/** A worker that has been first for so long lets the next have jobs too. */
const SHIFT_MS = 1_000

export class Line {
  readonly #store: Store
  readonly #space: string
  readonly #lease: Lease
  /** Its key, for as long as that may exist. */
  #place: string | null = null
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

  get isShiftOver(): boolean {
    return this.#store.clock.now() >= (this.#firstSince ?? Infinity) + SHIFT_MS
  }

  /**
   * Resolves when this worker is first, when it should look at the queue anyway, or when the signal aborts. If it is
   * not in the line, it joins, behind those who have done so at an earlier revision.
   */
  async wait(revision: number, signal: AbortSignal): Promise<void> {
    const { link } = this.#store
    const lease = this.#lease
    const place = (this.#place ??= this.#space + encodeKey([revision, lease.id.toString(16)]))
    if (!this.#hasJoined)
      await link.txn({ success: [{ put: place, value: '', lease }] }, { signal })
    this.#hasJoined = true
    let ahead: number | null
    do ahead = await this.#awaitMove(place, signal)
    while (ahead !== null && ahead > 0)
    if (ahead === 0) this.#firstSince = this.#store.clock.now()
  }

  async leave(options?: CallOptions): Promise<void> {
    if (this.#place === null) return
    this.#hasJoined = false
    this.#firstSince = null
    await this.#store.link.txn({ success: [{ delete: this.#place }] }, options)
    this.#place = null
  }

  /**
   * How many workers are ahead once the line has moved; null if it has not by the time of a patrol. It follows
   * the two places before its own, and so knows when it is second.
   */
  async #awaitMove(place: string, signal: AbortSignal): Promise<number | null> {
    const { link, clock } = this.#store
    const nearest = { order: 'descending', limit: 2 } as const
    const { pairs, count, revision } = await link.ask(
      (etcd, options) => etcd.range({ from: this.#space, to: place }, { ...options, ...nearest }),
      { signal },
    )
    const furthest = pairs.at(-1)
    if (furthest === undefined) return 0
    // Nobody waits in a place that another tool has copied without its lease, or that a late request has left.
    const stale = pairs.filter(({ lease }) => lease === 0n || lease === this.#lease.id)
    if (stale.length > 0)
      await link.txn({ success: stale.map(({ key }) => ({ delete: key })) }, { signal })
    using scope = new Scope(signal)
    const options = { startRevision: revision + 1, only: 'delete', retry: false } as const
    const follow = async (): Promise<number | null> => {
      const keys = { from: furthest.key, to: place }
      for await (const { events } of link.watch(keys, { ...options, signal: scope.signal }))
        if (events.length > 0) return count - 1
      return null
    }
    const patrol = clock.sleep(count * PATROL_MS, scope.signal).then(() => null)
    return await Promise.race([follow(), patrol])
  }
}
