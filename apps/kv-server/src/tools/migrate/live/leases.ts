/** Syncs leases that have no attached keys at the end of a migration. */
import { fetchLeaseIds, fetchTtls, toGrants, without } from '@coracle/backup/follow'
import type { Clusters } from './target.ts'

/**
 * After switchover, syncs leases without keys that were granted or removed since the last poll. If
 * a lease has keys but is missing on the target, it must have been removed there after being
 * copied, so it is not recreated. Pass `known` to avoid listing the target's leases, which can
 * delay the first client writes.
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
  // Remove leases only if the target tracks migration state. Other targets cannot distinguish
  // copied leases from leases that clients have just created.
  const ended = target.hasPhases ? without(copies, originals) : []
  await target.apply({ granted: toGrants(ttls), ended }, signal)
}
