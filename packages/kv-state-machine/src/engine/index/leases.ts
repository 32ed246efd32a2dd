import { CodecError } from '@coracle/raft-core/codec'
import { BATCH_SIZE } from '../../tasks/batch-size.ts'
import { sortedIndexes } from '../../tasks/sorting.ts'
import { mapped, type Task } from '../../tasks/task.ts'
import type { Key } from '../key.ts'

/** Estimated memory of a lease, and of each attached key. */
const LEASE_BYTES = 200
const ATTACHMENT_BYTES = 40

const NO_KEYS: ReadonlySet<Key> = new Set()

/**
 * The replicated state of a lease. The state machine has no clock: each member measures the elapsed
 * time itself, from the moment it applies the grant or renewal counted by {@link Lease.renewal}.
 */
export interface Lease {
  /** Any signed 64-bit integer except 0. */
  readonly id: bigint
  /** The granted time to live in seconds, at least 1. */
  readonly ttl: number
  /**
   * The remaining time in seconds at the leader's last checkpoint since the renewal; otherwise
   * `ttl`.
   */
  readonly remainingTtl: number
  /** The number of the last grant or renewal, from which the time to live runs. Unique. */
  readonly renewal: number
}

/** An immutable view of all leases. */
export interface LeasesView {
  readonly renewals: number
  readonly leases: readonly Lease[]
}

/**
 * All leases and their attached keys. The latest version of a key names its lease; this is the
 * reverse mapping, which the store keeps consistent.
 */
export class Leases {
  /** The records are immutable: a snapshot may refer to them. */
  readonly #leases = new Map<bigint, Lease>()
  readonly #keys = new Map<bigint, Set<Key>>()
  /** Counts grants and renewals, to give each a unique number. */
  #renewals = 0
  #attachments = 0
  /**
   * Attachments before the current command, by lease, where they have changed; null without
   * isolation.
   */
  #before: Map<bigint, Map<Key, boolean>> | null = null

  get size(): number {
    return this.#leases.size * LEASE_BYTES + this.#attachments * ATTACHMENT_BYTES
  }

  get(id: bigint): Lease | null {
    return this.#leases.get(id) ?? null
  }

  has(id: bigint): boolean {
    return this.#leases.has(id)
  }

  all(): Iterable<Lease> {
    return this.#leases.values()
  }

  /** Unordered. */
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

  /** Ordered, because changes to the keys must have the same order on every member. */
  *keysInOrder(id: bigint): Task<Key[]> {
    const keys: Key[] = []
    for (const key of this.keysOf(id)) if (keys.push(key) % BATCH_SIZE === 0) yield
    const order = yield* sortedIndexes(keys.length, (a, b) =>
      (keys[a] as Key) < (keys[b] as Key) ? -1 : 1,
    )
    return yield* mapped(order, (at) => keys[at] as Key)
  }

  /** Isolation: until {@link show}, readers see the current attachments. */
  hide(): void {
    this.#before = new Map()
  }

  show(): void {
    this.#before = null
  }

  /** A number above that of every grant and renewal so far. */
  nextRenewal(): number {
    return ++this.#renewals
  }

  grant(id: bigint, ttl: number, renewal: number = this.nextRenewal()): Lease {
    return this.#set({ id, ttl, remainingTtl: ttl, renewal })
  }

  /** Restarts the time to live. Returns null if the lease does not exist. */
  renew(id: bigint): Lease | null {
    const lease = this.#leases.get(id)
    if (lease === undefined) return null
    return this.#set({ ...lease, remainingTtl: lease.ttl, renewal: this.nextRenewal() })
  }

  /** Ignores a checkpoint that does not reduce the remaining time. */
  checkpoint(lease: Lease, remainingTtl: number): Lease {
    return remainingTtl < lease.remainingTtl ? this.#set({ ...lease, remainingTtl }) : lease
  }

  /** Removes a lease without keys. */
  remove(id: bigint): void {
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

  freeze(): LeasesView {
    return { renewals: this.#renewals, leases: [...this.#leases.values()] }
  }

  /** Initializes leases from a snapshot. Their keys are attached by the changes of the store. */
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

/** Ordered by id: the same order on every node. */
export function* inOrder(leases: readonly Lease[]): Task<Lease[]> {
  const order = yield* sortedIndexes(leases.length, (a, b) =>
    byId(leases[a] as Lease, leases[b] as Lease),
  )
  return yield* mapped(order, (at) => leases[at] as Lease)
}

/** Ascending lease ids: the same order on every node. */
export function byId(a: Lease, b: Lease): number {
  return a.id < b.id ? -1 : 1
}
