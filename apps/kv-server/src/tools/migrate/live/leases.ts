/** The leases without keys at the end of a move. */
import { fetchLeaseIds, fetchTtls, toGrants, without } from '@coracle/backup/follow'
import type { Clusters } from './target.ts'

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
