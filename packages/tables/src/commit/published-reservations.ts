/**
 * Stores reservations in the cluster so that other processes can see them. A reservation is an
 * advisory lock on the key ranges that a slow transaction read.
 */
import { AbortScope, whenAborted } from '@coracle/etcd-client/internal'
import { isTransient } from '../base/errors.ts'
import { deferred } from '../base/waiting.ts'
import { compareKeys, contains, type Range, successor } from '../format/keys.ts'
import type { Attempt } from './attempt.ts'
import type { Snapshot, Stored } from './snapshot.ts'
import type { Store } from './store.ts'

/** Lease TTL in seconds. If the process crashes, its advisory locks expire after this time. */
const TTL = 3

export class PublishedReservation {
  /** Resolves when the request to store the reservation succeeds or fails. */
  readonly isVisible: Promise<void>
  readonly #scope: AbortScope
  #key: string | null = null
  #revision = Infinity

  constructor(store: Store, { reads, scans }: Attempt) {
    const { promise, resolve } = deferred()
    const ranges = [
      ...Array.from(reads.keys(), (key) => ({ from: key, to: successor(key) })),
      ...scans.map(({ range }) => range),
    ]
    this.isVisible = promise
    this.#scope = new AbortScope(store.closed)
    store.tasks.add(this.#keep(store, ranges, resolve).finally(resolve))
  }

  /**
   * The revision at which the reservation was stored. To prevent deadlock, a transaction waits only
   * for reservations with a lower revision than its own. If a proxy has sent the put twice, its
   * response has a later revision than the one that the snapshot shows to every process.
   */
  revisionIn({ reservations }: Snapshot): number {
    return reservations.find(({ key }) => key === this.#key)?.createRevision ?? this.#revision
  }

  end(): void {
    this.#scope[Symbol.dispose]()
  }

  async #keep(store: Store, ranges: readonly Range[], onVisible: () => void): Promise<void> {
    const { etcd, layout, report } = store
    const { signal } = this.#scope
    try {
      await using lease = await etcd.lease(TTL, { signal })
      const key = (this.#key = layout.reservations + lease.id.toString(16))
      this.#revision = (await etcd.put(key, JSON.stringify(ranges), { lease, signal })).revision
      onVisible()
      await whenAborted(signal)
    } catch (error) {
      if (!signal.aborted && !isTransient(error))
        report('a slow transaction is continuing without a reservation', error)
    }
  }
}

export class PublishedReservations {
  readonly #parsed = new WeakMap<Stored, readonly Range[]>()

  /**
   * Whether a slow transaction holds an advisory lock on any of the keys. Only locks created before
   * the given revision are considered.
   */
  cover({ reservations }: Snapshot, keys: readonly string[], before: number): boolean {
    const earlier = reservations.filter(({ createRevision }) => createRevision < before)
    const sorted = earlier.length === 0 ? [] : keys.toSorted(compareKeys)
    return earlier.some((pair) => this.#parse(pair).some((range) => containsAny(range, sorted)))
  }

  #parse(pair: Stored): readonly Range[] {
    const ranges = this.#parsed.get(pair) ?? parseRanges(pair)
    this.#parsed.set(pair, ranges)
    return ranges
  }
}

/**
 * Whether the range contains any of the sorted keys. Uses binary search, because there can be
 * thousands of keys.
 */
function containsAny(range: Range, sorted: readonly string[]): boolean {
  let first = 0
  for (let end = sorted.length; first < end;) {
    const middle = (first + end) >>> 1
    if (compareKeys(sorted[middle] as string, range.from) < 0) first = middle + 1
    else end = middle
  }
  return first < sorted.length && contains(range, sorted[first] as string)
}

/**
 * Parses the key ranges of a stored advisory lock. Returns no ranges if the value is malformed. A
 * lock without a lease is also ignored, because it would never expire.
 */
function parseRanges({ value = '', hasLease }: Stored): readonly Range[] {
  if (!hasLease) return []
  try {
    return (JSON.parse(value) as Range[]).filter(
      ({ from, to }) => typeof from === 'string' && typeof to === 'string',
    )
  } catch {
    return []
  }
}
