import { CodecError } from '@coracle/raft-core/codec'
import { sortedIndexes } from '../../tasks/sorting.ts'
import { mapped, type Task } from '../../tasks/task.ts'
import type { Key } from '../key.ts'
import { LeaseMap, type ReadonlyLeaseMap } from './lease-map.ts'

/** Estimated memory usage per lease and per attached key. */
const LEASE_BYTES = 200
const ATTACHMENT_BYTES = 40

const NO_KEYS: ReadonlySet<Key> = new Set()

/**
 * The replicated state of a lease. It has no expiry time, because the state machine has no clock.
 * Instead, each member starts a local timer when it applies a grant or renewal.
 */
export interface Lease {
  /** The lease id: any non-zero signed 64-bit integer. */
  readonly id: bigint
  /** The granted TTL in seconds, at least 1. */
  readonly ttl: number
  /** Remaining TTL in seconds as of the last lease checkpoint. Reset to `ttl` on renewal. */
  readonly remainingTtl: number
  /** Unique sequence number of the most recent grant or renewal. */
  readonly renewal: number
}

/** An immutable view of all leases. */
export interface LeasesView {
  readonly renewals: number
  readonly leases: readonly Lease[]
}

/**
 * All leases, with a reverse index from each lease to its attached keys. The store keeps the index
 * up to date.
 */
export class Leases {
  /** Lease objects are immutable, so that snapshots can share them. */
  readonly #leases = new LeaseMap<Lease>()
  readonly #keys = new LeaseMap<Set<Key>>()
  /** A counter that assigns a unique sequence number to each lease grant and renewal. */
  #renewals = 0
  #attachments = 0
  /**
   * An undo log that lets concurrent readers see each lease's keys as they were before the current
   * command. For each modified key, it records whether the key was attached to the lease. Null if
   * the command needs no isolation.
   */
  #before: Map<bigint, Map<Key, boolean>> | null = null
  /** The leases that an isolated command has removed. Hashes and snapshots still include them. */
  #removed: Lease[] = []

  get size(): number {
    return this.#leases.size * LEASE_BYTES + this.#attachments * ATTACHMENT_BYTES
  }

  get(id: bigint): Lease | null {
    return this.#leases.get(id) ?? null
  }

  has(id: bigint): boolean {
    return this.#leases.has(id)
  }

  get byId(): ReadonlyLeaseMap<Lease> {
    return this.#leases
  }

  /** Returns the keys attached to a lease, in no particular order. */
  keysOf(id: bigint): ReadonlySet<Key> {
    const keys = this.#keys.get(id) ?? NO_KEYS
    const changed = this.#before?.get(id)
    if (changed === undefined) return keys
    const before = new Set(keys)
    for (const [key, belonged] of changed) {
      if (belonged) before.add(key)
      else before.delete(key)
    }
    return before
  }

  /** Returns a lease's keys in sorted order, so that all members modify them deterministically. */
  *keysInOrder(id: bigint): Task<Key[]> {
    const keys = [...this.keysOf(id)]
    const order = yield* sortedIndexes(keys.length, (a, b) =>
      (keys[a] as Key) < (keys[b] as Key) ? -1 : 1,
    )
    return yield* mapped(order, (at) => keys[at] as Key)
  }

  /**
   * Isolates readers from subsequent changes. Until {@link show} is called, `keysOf` returns the
   * keys that were attached at the time of this call, and `freeze` includes removed leases.
   */
  hide(): void {
    this.#before = new Map()
  }

  show(): void {
    this.#before = null
    this.#removed = []
  }

  /** Returns a new sequence number for a lease grant or renewal. */
  nextRenewal(): number {
    return ++this.#renewals
  }

  grant(id: bigint, ttl: number, renewal: number = this.nextRenewal()): Lease {
    return this.#set({ id, ttl, remainingTtl: ttl, renewal })
  }

  /** Resets a lease's TTL. Returns null if the lease does not exist. */
  renew(id: bigint): Lease | null {
    const lease = this.#leases.get(id)
    if (lease === undefined) return null
    return this.#set({ ...lease, remainingTtl: lease.ttl, renewal: this.nextRenewal() })
  }

  /** Updates a lease's remaining TTL if the new value is lower. */
  checkpoint(lease: Lease, remainingTtl: number): Lease {
    return remainingTtl < lease.remainingTtl ? this.#set({ ...lease, remainingTtl }) : lease
  }

  /** Removes a lease. Its keys must already be detached. */
  remove(id: bigint): void {
    const lease = this.#leases.get(id)
    if (lease !== undefined && this.#before !== null) this.#removed.push(lease)
    this.#leases.delete(id)
  }

  attach(id: bigint, key: Key): void {
    let keys = this.#keys.get(id)
    if (keys === undefined) this.#keys.set(id, (keys = new Set()))
    keys.add(key)
    this.#attachments += 1
    this.#remember(id, key, false)
  }

  detach(id: bigint, key: Key): void {
    const keys = this.#keys.get(id)
    if (keys === undefined || !keys.delete(key)) return
    if (keys.size === 0) this.#keys.delete(id)
    this.#attachments -= 1
    this.#remember(id, key, true)
  }

  #remember(id: bigint, key: Key, belonged: boolean): void {
    if (this.#before === null) return
    let changed = this.#before.get(id)
    if (changed === undefined) this.#before.set(id, (changed = new Map()))
    if (!changed.has(key)) changed.set(key, belonged)
  }

  /** Copies all leases. */
  freeze(): LeasesView {
    return { renewals: this.#renewals, leases: this.#leases.values().concat(this.#removed) }
  }

  /** Restores the renewal counter from a snapshot. Keys are reattached as the store loads them. */
  loadAt(renewals: number): void {
    this.#renewals = renewals
  }

  load(lease: Lease): void {
    const { id, ttl, remainingTtl, renewal } = lease
    const isPossible =
      id !== 0n && ttl >= 1 && remainingTtl <= ttl && renewal >= 1 && renewal <= this.#renewals
    if (!isPossible || this.#leases.has(id)) throw new CodecError('invalid lease')
    this.#set(lease)
  }

  #set(lease: Lease): Lease {
    this.#leases.set(lease.id, lease)
    return lease
  }
}

/** Sorts leases by id, for a deterministic order. */
export function* inOrder(leases: readonly Lease[]): Task<Lease[]> {
  const order = yield* sortedIndexes(leases.length, (a, b) =>
    byId(leases[a] as Lease, leases[b] as Lease),
  )
  return yield* mapped(order, (at) => leases[at] as Lease)
}

/** Compares leases by ascending id. */
export function byId(a: Lease, b: Lease): number {
  return a.id < b.id ? -1 : 1
}
