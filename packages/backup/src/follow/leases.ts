/** Finds the leases to copy. A watch tells only the ids of those with keys; the rest takes a list of all. */
import type { CallOptions, GrantedLease } from '@coracle/etcd-client'
import { fromBigInt, toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import type { Batch } from './copy.ts'
import type { Revision } from './revisions.ts'
import { fetchRevision, type Source } from './source.ts'
import { inParallel } from '../base/tasks.ts'

/** For a lease that has ended at the source: its copy lives until the deletion of its keys has arrived. */
export const FORMER_TTL_SECONDS = 60

export class LeaseCopies {
  readonly #source: Source
  #copied = new Set<bigint>()
  /** Copies that got keys without a confirmed TTL: a client may have granted their id anew. */
  readonly #doubtful = new Set<bigint>()
  /** Those that a survey has taken up. They stay until its result has reached the copy. */
  readonly #surveyed = new Set<bigint>()

  constructor(source: Source) {
    this.#source = source
  }

  get ids(): ReadonlySet<bigint> {
    return this.#copied
  }

  /** The copy has these leases, whatever was applied before. */
  reset(ids: Iterable<bigint>): void {
    this.#copied = new Set(ids)
  }

  /** The leases that the copy lacks for these revisions. */
  async neededBy(
    revisions: readonly Revision[],
    signal?: AbortSignal,
  ): Promise<readonly GrantedLease[]> {
    const ids = new Set<bigint>()
    for (const { events } of revisions) for (const { kv } of events) ids.add(toBigInt(kv?.lease))
    ids.delete(0n)
    const missing = without(ids, this.#copied)
    const ttls = await fetchTtls(this.#source, missing, { signal })
    for (const id of ids) if (!ttls.has(id)) this.#doubtful.add(id)
    return missing.map((id) => ({ id, ttl: ttls.get(id) ?? FORMER_TTL_SECONDS }))
  }

  /** What makes the copies equal to the leases of the source. */
  async survey(signal?: AbortSignal): Promise<Batch> {
    const source = this.#source
    // A lease that is copied from now on may be newer than the list.
    const copied = [...this.#copied]
    // Likewise, a doubt that arises from now on is left to the next survey.
    for (const id of this.#doubtful) this.#surveyed.add(id)
    this.#doubtful.clear()
    const doubtful = [...this.#surveyed]
    const originals = await fetchLeaseIds(source, signal)
    const ttls = await fetchTtls(
      source,
      [...without(originals, this.#copied), ...doubtful.filter((id) => originals.has(id))],
      { signal },
    )
    return { granted: toGrants(ttls), ended: without(copied, originals) }
  }

  /** A lease that has got keys since the survey began may be a new one with the same id. */
  withoutReused({ ended = [], ...batch }: Batch): Batch {
    return { ...batch, ended: without(ended, this.#doubtful) }
  }

  /** The copy has the result of the last survey. */
  surveyApplied(): void {
    this.#surveyed.clear()
  }

  /** The copy has this batch. */
  applied({ granted = [], ended = [] }: Batch): void {
    for (const { id } of granted) this.#copied.add(id)
    for (const id of ended) this.#copied.delete(id)
  }
}

export async function fetchLeaseIds(source: Source, signal?: AbortSignal): Promise<Set<bigint>> {
  // A member lists what it has applied.
  await fetchRevision(source, signal)
  return new Set(await source.client.leases.list({ signal }))
}

/** The granted TTL of each lease that exists, even if its time is up. */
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
