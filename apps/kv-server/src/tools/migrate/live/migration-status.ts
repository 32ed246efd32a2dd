/**
 * Determines the current migration phase by querying both clusters. The `migrate` command keeps no
 * local state.
 */
import { fetchRevision, nullIf } from '@coracle/backup/internal'
import { Code } from '@coracle/etcd-client'
import type { Freeze } from '@coracle/etcd-protocol/internal'
import { MigrationError, START_AGAIN } from '../operator/error.ts'
import { fetchMigrationState } from './coracle-target.ts'
import { fetchFreezes, freezeFor } from './freeze.ts'
import type { Clusters, Target, TargetState } from './target.ts'

export interface MigrationStatus {
  /**
   * - `apart`: the target is not known to be a copy of the source.
   * - `following`: only the source accepts writes.
   * - `frozen`: neither cluster accepts writes.
   * - `switched`: only the target accepts writes.
   * - `split`: both accept writes, because the alarm was cleared after cutover.
   */
  readonly phase: 'apart' | 'following' | 'frozen' | 'switched' | 'split'
  readonly state: TargetState
  /** Alarms that this migration raised on the source. */
  readonly freezes: readonly Freeze[]
  /**
   * Whether the source is a Coracle cluster. Unlike etcd, a Coracle source stops renewing leases
   * after a cutover to an etcd target.
   */
  readonly isSourceCoracle: boolean
}

/**
 * Queries both clusters for the migration status. Rejects with a {@link MigrationError} if the
 * source and target are swapped, unrelated or the same cluster.
 */
export async function fetchMigrationStatus(clusters: Clusters): Promise<MigrationStatus> {
  const { source, target } = clusters
  const ofSource = await fetchMigrationState(source.client).catch(nullIf(Code.UNIMPLEMENTED))
  const isSourceCoracle = ofSource !== null
  // Matching IDs and URLs do not prove that the clusters are the same. An etcd container and a
  // Coracle container may both use the defaults, so also compare the server types.
  const isAlike = source.id === target.id && source.urls.join() === target.urls.join()
  if (isAlike && isSourceCoracle === target.hasPhases)
    throw refusal('--from and --to are the same cluster, or have the same id and client URLs')
  if (ofSource?.phase === 'following')
    throw refusal(
      'the --from cluster is itself the target of a migration: are --from and --to swapped?',
    )
  if ((await fetchFreezes(target)).length > 0)
    throw refusal(
      'the cluster of --to has a CORRUPT alarm, as the old one has after a switch: are --from and --to swapped?',
    )
  const alarms = await fetchFreezes(source)
  const state = await target.state()
  if (state.source !== '' && state.source !== source.id.toString(16))
    throw refusal(
      `the new cluster is a copy of cluster ${state.source}, and --from is ${source.id.toString(16)}`,
    )
  // Fail if the source has a CORRUPT alarm that this migration did not raise. Such an alarm may
  // indicate real corruption.
  const freezes = alarms.filter(
    (each): each is Freeze => each?.target === freezeFor(target, state).target,
  )
  if (freezes.length < alarms.length)
    throw refusal(
      'the old cluster has a CORRUPT alarm that this migration did not raise. If its data is intact and its clients have not moved, `etcdctl alarm disarm` clears it',
    )
  const phase = await determinePhase(clusters, state, freezes.length > 0)
  return { phase, state, freezes, isSourceCoracle }
}

async function determinePhase(
  { source, target }: Clusters,
  { phase }: TargetState,
  isFrozen: boolean,
): Promise<MigrationStatus['phase']> {
  if (phase === 'following') return isFrozen ? 'frozen' : 'following'
  if (phase === 'switched' || phase === 'finished') return isFrozen ? 'switched' : 'split'
  if (!isFrozen || target.hasPhases) return 'apart'
  // An etcd target does not record the migration phase. If the source is read-only and the target
  // has caught up, assume that cutover is complete, because clients may already be using the
  // target.
  return (await fetchRevision(target)) < (await fetchRevision(source)) ? 'frozen' : 'switched'
}

/**
 * Returns the current revisions of both clusters. Rejects with a {@link MigrationError} if the
 * target is ahead of the source.
 */
export async function fetchBothRevisions({
  source,
  target,
}: Clusters): Promise<{ readonly copied: number; readonly last: number }> {
  // Read the target's revision first. Otherwise, replication between the two reads could make the
  // target appear to be ahead of the source.
  const copied = await fetchRevision(target)
  const last = await fetchRevision(source)
  if (copied <= last) return { copied, last }
  throw new MigrationError(
    `the new cluster is at revision ${copied}, and the old one at ${last}: another client has written to the new cluster. Unless clients have moved already, ${START_AGAIN}`,
  )
}

/**
 * Returns the target's migration state. Rejects with a {@link MigrationError} if another `migrate`
 * process has already switched over.
 */
export async function fetchFollowingState(target: Target): Promise<TargetState> {
  const state = await target.state()
  if (state.phase === 'following' || !target.hasPhases) return state
  throw new MigrationError(
    'another command has switched to the new cluster. Rerun this command to see the migration status',
  )
}

/**
 * Makes the target a read-only replica of the source. Also increments the epoch, so that the target
 * rejects delayed requests from earlier cutover attempts. If `revision` is not 0, fails unless
 * the target is at that revision.
 */
export function follow(
  { source, target }: Clusters,
  state: TargetState,
  revision = 0,
): Promise<TargetState> {
  return target.enter('following', {
    ...state,
    revision,
    source: source.id.toString(16),
    sourceUrls: source.urls,
  })
}

function refusal(reason: string): MigrationError {
  return new MigrationError(`nothing was changed: ${reason}`)
}
