/** Reconciles keyless leases at the end of a migration. */
import { fetchLeaseIds, fetchTtls, toGrants, without } from '@coracle/backup/follow'
import type { Clusters } from './target.ts'

/**
 * After switchover, syncs the keyless leases granted or removed since the last poll. A missing
 * lease with keys was already copied and then removed on the target, so it is not recreated. Pass
 * `known` to avoid listing the target's leases, which can delay the first client writes.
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
  // Only a target that tracks phases can distinguish copied leases from newly granted leases.
  const ended = target.hasPhases ? without(copies, originals) : []
  await target.apply({ granted: toGrants(ttls), ended }, signal)
}
