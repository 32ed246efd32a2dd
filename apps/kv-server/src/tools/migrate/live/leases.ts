/** Syncs leases that have no attached keys at the end of a migration. */
import { fetchLeaseIds, fetchTtls, toGrants, without } from '@coracle/backup/follow'
import type { Clusters } from './target.ts'

/**
 * Runs a final lease sync after the switchover. Only leases without keys are copied, because
 * watches do not report them. A lease with keys was already copied, so if the target no longer has
 * it, it expired or was revoked there.
 *
 * `known` is the set of copied lease IDs. Passing it avoids listing the target's leases, which
 * could slow down client writes.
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
  // Remove leases that no longer exist on the source. Skip this on an etcd target, where we cannot
  // tell a copied lease from a lease that a client just created.
  const ended = target.hasPhases ? without(copies, originals) : []
  await target.apply({ granted: toGrants(ttls), ended }, signal)
}
