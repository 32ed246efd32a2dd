/**
 * Determines which leases to replicate. Watch events mention a lease only when a key is attached to
 * it, so other leases are discovered by polling.
 */
import type { CallOptions, GrantedLease } from '@coracle/etcd-client'
import { fromBigInt, toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type { Batch } from './copy.ts'
import type { Revision } from './revisions.ts'
import { fetchRevision, type Source } from './source.ts'
import { inParallel } from '../base/tasks.ts'

/**
 * Fallback TTL, used when a replicated write refers to a lease that no longer exists on the source.
 * The target still needs the lease to apply the write.
 */
export const FALLBACK_TTL_SECONDS = 60

export class LeaseTracker {
  readonly #source: Source
  #copied = new Set<bigint>()
  /**
   * Leases whose TTL the next poll must fetch again. A client can revoke a lease and grant a new
   * lease with the same ID, so the target's TTL may be stale.
   */
  readonly #needsRecheck = new Set<bigint>()
  /**
   * Leases whose TTL is being fetched again. A lease stays in this set until the target is updated,
   * so that the check is repeated if the poll fails.
   */
  readonly #rechecking = new Set<bigint>()

  constructor(source: Source) {
    this.#source = source
  }

  get ids(): ReadonlySet<bigint> {
    return this.#copied
  }

  /** Sets the IDs of the leases that exist on the target. */
  reset(ids: Iterable<bigint>): void {
    this.#copied = new Set(ids)
  }

  /** Returns the leases that must be granted on the target before applying these revisions. */
  async neededBy(
    revisions: readonly Revision[],
    signal?: AbortSignal,
  ): Promise<readonly GrantedLease[]> {
    const ids = new Set<bigint>()
    for (const { events } of revisions) for (const { kv } of events) ids.add(toBigInt(kv?.lease))
    ids.delete(0n)
    const missing = without(ids, this.#copied)
    const ttls = await fetchTtls(this.#source, missing, { signal })
    for (const id of ids) if (!ttls.has(id)) this.#needsRecheck.add(id)
    return missing.map((id) => ({ id, ttl: ttls.get(id) ?? FALLBACK_TTL_SECONDS }))
  }

  /** Computes the grants and revocations needed to match the source's leases. */
  async poll(signal?: AbortSignal): Promise<Batch> {
    const source = this.#source
    // Copy the target's lease IDs before listing the source's leases. Otherwise, a lease created
    // during the request could be mistaken for a revoked lease.
    const copied = [...this.#copied]
    // Take the leases that currently need a TTL check. Leases added later wait for the next poll.
    for (const id of this.#needsRecheck) this.#rechecking.add(id)
    this.#needsRecheck.clear()
    const toRecheck = [...this.#rechecking]
    const originals = await fetchLeaseIds(source, signal)
    const ttls = await fetchTtls(
      source,
      [...without(originals, this.#copied), ...toRecheck.filter((id) => originals.has(id))],
      { signal },
    )
    return { granted: toGrants(ttls), ended: without(copied, originals) }
  }

  /**
   * Removes revocations that may be stale from a poll result. If a key was attached to a lease
   * during the poll, a client may have granted a new lease with the same ID.
   */
  withoutReused({ ended = [], ...batch }: Batch): Batch {
    return { ...batch, ended: without(ended, this.#needsRecheck) }
  }

  /** Records that the last poll result was applied to the target. */
  pollApplied(): void {
    this.#rechecking.clear()
  }

  /** Records that a batch was applied to the target. */
  applied({ granted = [], ended = [] }: Batch): void {
    for (const { id } of granted) this.#copied.add(id)
    for (const id of ended) this.#copied.delete(id)
  }
}

export async function fetchLeaseIds(source: Source, signal?: AbortSignal): Promise<Set<bigint>> {
  // A member lists leases from its local state, which may be stale. A linearizable read first
  // brings the member up to date.
  await fetchRevision(source, signal)
  return new Set(await source.client.leases.list({ signal }))
}

/** Fetches the granted TTL of each lease, including leases that are expired but not yet revoked. */
export async function fetchTtls(
  { client }: Source,
  ids: readonly bigint[],
  { keylessOnly = false, signal }: CallOptions & { readonly keylessOnly?: boolean } = {},
): Promise<ReadonlyMap<bigint, number>> {
  const ttls = new Map<bigint, number>()
  await inParallel(ids, async (id) => {
    const request = { ID: fromBigInt(id), keys: keylessOnly }
    const { grantedTTL, keys } = await client.raw.call(
      'etcdserverpb.Lease/LeaseTimeToLive',
      request,
      { signal },
    )
    const ttl = toSafeInteger(grantedTTL)
    if (ttl > 0 && keys.length === 0) ttls.set(id, ttl)
  })
  return ttls
}

export function toGrants(ttls: ReadonlyMap<bigint, number>): readonly GrantedLease[] {
  return Array.from(ttls, ([id, ttl]) => ({ id, ttl }))
}

export function without(ids: Iterable<bigint>, others: ReadonlySet<bigint>): readonly bigint[] {
  return [...ids].filter((id) => !others.has(id))
}
