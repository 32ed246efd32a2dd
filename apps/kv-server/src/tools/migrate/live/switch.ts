/**
 * Cutover: makes the source read-only, waits for the target to catch up, and makes the target
 * writable.
 */
import { alongside, fetchRevision, sleepOrThrow } from '@coracle/backup/internal'
import { explain } from '../../../base/log/explain.ts'
import { MigrationError } from '../operator/error.ts'
import type { TargetFollower } from './follower.ts'
import { freeze, freezeFor, unfreeze } from './freeze.ts'
import { fetchBothRevisions, fetchFollowingState, follow } from './migration-status.ts'
import type { Clusters } from './target.ts'

/**
 * How long the target may take to catch up during a cutover. On timeout, the cutover is
 * rolled back.
 */
const LONGEST_PAUSE_MS = 5_000

const WHILE_FROZEN =
  'Rerun the command to complete the switch, or add --abort to continue at the old cluster'

/**
 * The advice to print after a timeout while making the source read-only. etcd cannot cancel the
 * request, so it may still take effect after the rollback.
 */
const LATE_FREEZE =
  '. The request to stop its writes had no response: if the old cluster starts to reject writes, rerun the command with --abort'

export interface SwitchOptions {
  readonly follower: Pick<TargetFollower, 'reached'>
  /** Whether an earlier attempt left the source read-only. */
  readonly isResumed: boolean
  /** Cancels and rolls back the cutover, unless the cutover has already taken effect. */
  readonly signal: AbortSignal
}

/**
 * Switches writes from the source to the target, and returns the write downtime in milliseconds. On
 * failure, rejects with a {@link MigrationError} that says which cluster is writable.
 *
 * Two invariants prevent split brain, even if the command crashes:
 *
 * 1. The target becomes writable only after the source is read-only and all its writes are
 *    replicated.
 * 2. A rollback makes the source writable only after the target can no longer apply the cutover
 *    request.
 */
export async function switchOver(
  clusters: Clusters,
  { follower, isResumed, signal }: SwitchOptions,
): Promise<number> {
  const { source, target } = clusters
  // Increment the epoch, so that the target rejects delayed requests from earlier attempts. The
  // epoch also gives this attempt a unique alarm ID.
  const state = await follow(clusters, await fetchFollowingState(target))
  const alarm = freezeFor(target, state)
  const begun = performance.now()
  let isFrozen = false
  let isRequested = false
  try {
    await freeze(source, alarm)
    isFrozen = true
    // Read the source's final revision. Writes are now blocked and the read is linearizable, so the
    // result includes every write.
    const revision = await fetchRevision(source, signal)
    await alongside([deadline], signal, (ended) => follower.reached(revision, ended))
    // Check that no other client has written to an etcd target. A Coracle target performs this
    // check itself as part of the cutover request.
    if (!target.hasPhases) await fetchBothRevisions(clusters)
    // Set `isRequested` before sending, because even a failed request may take effect.
    isRequested = true
    await target.enter('switched', { ...state, revision })
  } catch (cause) {
    const reason = explain(signal.aborted ? signal.reason : cause)
    const inDoubt = (error: unknown): never => {
      throw new MigrationError(
        `${reason}. Undoing the switch failed (${explain(error)}), so both clusters may reject writes. ${WHILE_FROZEN}`,
        { cause },
      )
    }
    // Before making the source writable again, ensure that the target will not apply the cutover
    // request later. If the target is unreachable, leave the source read-only, because downtime is
    // safer than split brain.
    const isSwitched = isRequested && (await fence(clusters).catch(inDoubt))
    if (isSwitched) return performance.now() - begun
    // An earlier attempt made the source read-only, so let the operator decide whether to re-enable
    // writes.
    if (isResumed)
      throw new MigrationError(`${reason}. Both clusters reject writes. ${WHILE_FROZEN}`, { cause })
    // Clear the alarm even if the request to raise it failed, because that request may still have
    // taken effect.
    await unfreeze(source, alarm).catch(inDoubt)
    throw new MigrationError(
      `${reason}; the switch was rolled back, and clients continue at the old cluster. Rerun the command to try again${isFrozen ? '' : LATE_FREEZE}`,
      { cause },
    )
  }
  return performance.now() - begun
}

async function deadline(signal: AbortSignal): Promise<never> {
  await sleepOrThrow(LONGEST_PAUSE_MS, signal)
  throw new MigrationError(`the new cluster is more than ${LONGEST_PAUSE_MS / 1_000} s behind`)
}

/**
 * Prevents an in-flight cutover request from being applied, by incrementing the target's epoch.
 * Returns true if the request was already applied.
 */
async function fence(clusters: Clusters): Promise<boolean> {
  const state = await clusters.target.state()
  if (clusters.target.hasPhases && state.phase !== 'following') return true
  // This call is a compare-and-swap on the epoch. If the cutover was applied after the read
  // above, the call fails instead of undoing it.
  await follow(clusters, state)
  return false
}
