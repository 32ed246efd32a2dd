/** The final lease sync of a migration, which copies leases without attached keys. */
import { fetchLeaseIds, fetchTtls, toGrants, without } from '@coracle/backup/internal'
import type { Clusters } from './target.ts'

/**
 * Runs the final lease sync after the cutover. Copies only leases without keys, which watches do
 * not report. Leases with keys were already replicated, and must not be recreated if they have
 * since expired or been revoked on the target.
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
