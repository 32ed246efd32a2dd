/**
 * Tracks leases, users and roles while a backup is replayed. Leases do not time out during replay.
 * A lease is removed only if the backup recorded its removal.
 */
import { toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import type { AuthState, Lease } from '@coracle/kv-state-machine'
import type { ChangeRecord } from '../archive/records.ts'
import { FALLBACK_TTL_SECONDS } from '../follow/leases.ts'

export class LeaseAuthState {
  auth: AuthState
  readonly #ttls: Map<bigint, number>
  /** Maps each lease ID to the revision of the last write that used the lease. */
  readonly #usedAt = new Map<bigint, number>()

  constructor(auth: AuthState, leases: readonly Lease[]) {
    this.auth = auth
    this.#ttls = new Map(leases.map(({ id, ttl }) => [id, ttl]))
  }

  /**
   * Returns the restored leases. Each lease starts with its full TTL, because keep-alives are not
   * backed up.
   */
  leases(): readonly Lease[] {
    return [...this.#ttls]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([id, ttl], at) => ({ id, ttl, remainingTtl: ttl, renewal: at + 1 }))
  }

  /** Registers the leases used by the given events. */
  applyEvents({ granted }: ChangeRecord, events: readonly Event[]): void {
    const ttls = new Map(granted.map(({ ID, TTL }) => [toBigInt(ID), toSafeInteger(TTL)]))
    for (const { kv } of events) {
      const id = toBigInt(kv?.lease)
      if (id === 0n) continue
      this.#ttls.set(id, ttls.get(id) ?? this.#ttls.get(id) ?? FALLBACK_TTL_SECONDS)
      this.#usedAt.set(id, toSafeInteger(kv?.mod_revision))
    }
  }

  /**
   * Applies a record's lease and auth changes. `revision` is the record's last revision.
   *
   * Records can arrive out of order when change files overlap. A revocation is therefore ignored if
   * a later write has already used the same lease ID.
   */
  applyLeasesAndAuth({ granted, ended, leases, auth }: ChangeRecord, revision: number): void {
    const end = (id: bigint): void => {
      if ((this.#usedAt.get(id) ?? 0) > revision) return
      this.#ttls.delete(id)
      this.#usedAt.delete(id)
    }
    for (const { ID, TTL } of granted) this.#ttls.set(toBigInt(ID), toSafeInteger(TTL))
    for (const { ID } of ended) end(toBigInt(ID))
    if (leases !== undefined) {
      const alive = new Set(leases.map(BigInt))
      for (const id of this.#ttls.keys()) if (!alive.has(id)) end(id)
    }
    if (auth !== undefined && !isBefore(auth, this.auth)) this.auth = auth
  }
}

/**
 * Whether auth state `a` is older than `b`. Comparing auth revisions is not enough, because
 * enabling authentication does not increment the auth revision.
 */
function isBefore(a: AuthState, b: AuthState): boolean {
  return a.revision < b.revision || (a.revision === b.revision && !a.enabled)
}
