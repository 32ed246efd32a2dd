/** Finds the leases to copy. A watch tells only the ids of those with keys; the rest takes a list of all. */
import type { GrantedLease } from '@coracle/etcd-client'
import { fromBigInt, toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import { type Cluster, fetchRevision } from './cluster.ts'
import type { Revision } from './revisions.ts'
import type { Batch, Clusters } from './target.ts'
import { inParallel } from './tasks.ts'

/** For a lease that has ended at the source: its copy lives until the deletion of its keys has arrived. */
const FORMER_TTL_SECONDS = 60

export class LeaseCopies {
  readonly #clusters: Clusters
  #copied = new Set<bigint>()
  /** Copies that got keys without a confirmed TTL: a client may have granted their id anew. */
  readonly #doubtful = new Set<bigint>()
  /** Those that a survey has taken up. They stay until its result has reached the target. */
  readonly #surveyed = new Set<bigint>()

  constructor(clusters: Clusters) {
    this.#clusters = clusters
  }

  get ids(): ReadonlySet<bigint> {
    return this.#copied
  }

  async load(): Promise<void> {
    this.#copied = await fetchLeaseIds(this.#clusters.target)
  }

  /** The leases that the target lacks for these revisions. */
  async neededBy(revisions: readonly Revision[]): Promise<readonly GrantedLease[]> {
    const ids = new Set(
      revisions.flatMap(({ events }) => events.map(({ kv }) => toBigInt(kv?.lease))),
    )
    ids.delete(0n)
    const missing = without(ids, this.#copied)
    const ttls = await fetchTtls(this.#clusters.source, missing)
    for (const id of ids) if (!ttls.has(id)) this.#doubtful.add(id)
    return missing.map((id) => ({ id, ttl: ttls.get(id) ?? FORMER_TTL_SECONDS }))
  }

  /** What makes the copies equal to the leases of the source. */
  async survey(): Promise<Batch> {
    const { source } = this.#clusters
    // A lease that is copied from now on may be newer than the list.
    const copied = [...this.#copied]
    // Likewise, a doubt that arises from now on is left to the next survey.
    for (const id of this.#doubtful) this.#surveyed.add(id)
    this.#doubtful.clear()
    const doubtful = [...this.#surveyed]
    const originals = await fetchLeaseIds(source)
    const ttls = await fetchTtls(source, [
      ...without(originals, this.#copied),
      ...doubtful.filter((id) => originals.has(id)),
    ])
    return { granted: toGrants(ttls), ended: without(copied, originals) }
  }

  /** The target has the result of the last survey. */
  surveyApplied(): void {
    this.#surveyed.clear()
  }

  /** The target has this batch. */
  applied({ granted = [], ended = [] }: Batch): void {
    for (const { id } of granted) this.#copied.add(id)
    for (const id of ended) this.#copied.delete(id)
  }
}

/**
 * After the switch: copies the leases without keys that came or went since the last survey. A missing lease
 * with keys was copied and has ended at the target, so it must not return. The copies are listed unless they are
 * `known`: a long list would delay the first writes of clients.
 */
export async function settleLeases(
  { source, target }: Clusters,
  { known, signal }: { readonly known: ReadonlySet<bigint> | null; readonly signal: AbortSignal },
): Promise<void> {
  await target.renewLeases(signal)
  const [originals, copies] = await Promise.all([
    fetchLeaseIds(source),
    known ?? fetchLeaseIds(target),
  ])
  const ttls = await fetchTtls(source, without(originals, copies), { keylessOnly: true })
  // Only a target with phases can tell a copy from a lease of its own clients.
  const ended = target.hasPhases ? without(copies, originals) : []
  await target.apply({ granted: toGrants(ttls), ended }, signal)
}

async function fetchLeaseIds(cluster: Cluster): Promise<Set<bigint>> {
  // A member lists what it has applied.
  await fetchRevision(cluster)
  return new Set(await cluster.client.leases.list())
}

/** The granted TTL of each lease that exists, even if its time is up. */
async function fetchTtls(
  { client }: Cluster,
  ids: readonly bigint[],
  { keylessOnly = false } = {},
): Promise<ReadonlyMap<bigint, number>> {
  const ttls = new Map<bigint, number>()
  await inParallel(ids, async (id) => {
    const request = { ID: fromBigInt(id), keys: keylessOnly }
    const { grantedTTL, keys } = await client.raw.call(
      'etcdserverpb.Lease/LeaseTimeToLive',
      request,
    )
    const ttl = toSafeInteger(grantedTTL)
    if (ttl > 0 && keys.length === 0) ttls.set(id, ttl)
  })
  return ttls
}

function toGrants(ttls: ReadonlyMap<bigint, number>): readonly GrantedLease[] {
  return Array.from(ttls, ([id, ttl]) => ({ id, ttl }))
}

function without(ids: Iterable<bigint>, others: ReadonlySet<bigint>): readonly bigint[] {
  return [...ids].filter((id) => !others.has(id))
}
