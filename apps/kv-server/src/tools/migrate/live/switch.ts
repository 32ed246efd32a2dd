/**
 * Switchover: makes the source read-only, waits for the target to catch up, and makes the target
 * writable.
 */
import { alongside, fetchRevision, sleep } from '@coracle/backup/follow'
import { explain } from '../../../base/log/explain.ts'
import { MigrationError } from '../operator/error.ts'
import type { TargetFollower } from './follower.ts'
import { freeze, freezeFor, unfreeze } from './freeze.ts'
import { fetchBothRevisions, fetchFollowingState, follow } from './migration-status.ts'
import type { Clusters } from './target.ts'

/** Catch-up timeout, after which writes resume on the source. */
const LONGEST_PAUSE_MS = 5_000

const WHILE_FROZEN =
  'Repeat the command to complete the switch, or add --abort to continue at the old cluster'

/**
 * A request to block writes may still take effect after it times out. It cannot be fenced, because
 * etcd has no conditional alarms.
 */
const LATE_FREEZE =
  '. The request to stop its writes had no answer: if it takes effect after all, add --abort'

export interface SwitchOptions {
  readonly follower: Pick<TargetFollower, 'reached'>
  /** Whether an earlier attempt left the source read-only. */
  readonly isResumed: boolean
  /** Aborting rolls back the switchover unless it has already taken effect. */
  readonly signal: AbortSignal
}

/**
 * Performs the switchover, and resolves with the write downtime in milliseconds. Rejects with a
 * {@link MigrationError} stating which cluster is writable. Two invariants ensure that at most one
 * cluster is writable, even if the command crashes:
 *
 * 1. The target becomes writable only while the source is read-only and fully replicated.
 * 2. The source becomes writable again only after this attempt's switchover request is fenced.
 */
export async function switchOver(
  clusters: Clusters,
  { follower, isResumed, signal }: SwitchOptions,
): Promise<number> {
  const { source, target } = clusters
  // Start a new epoch to fence in-flight requests from earlier attempts and get a distinct alarm
  // ID.
  const state = await follow(clusters, await fetchFollowingState(target))
  const alarm = freezeFor(target, state)
  const begun = performance.now()
  let isFrozen = false
  let isRequested = false
  try {
    await freeze(source, alarm)
    isFrozen = true
    // Read the source's final revision. No write can follow it, because the alarm that blocks
    // writes is already committed and this read is linearizable.
    const revision = await fetchRevision(source, signal)
    await alongside([deadline], signal, (ended) => follower.reached(revision, ended))
    // An etcd target cannot verify its revision during switchover, so check for other writers here.
    if (!target.hasPhases) await fetchBothRevisions(clusters)
    // Set the flag before sending the request, because even a failed request may take effect.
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
    // Fence the switchover request before re-enabling writes on the source (invariant 2). If the
    // target is unreachable, leave the source read-only, because downtime is safer than split
    // brain.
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
      `${reason}; clients continue at the old cluster. Repeat the command to try again${isFrozen ? '' : LATE_FREEZE}`,
      { cause },
    )
  }
  return performance.now() - begun
}

async function deadline(signal: AbortSignal): Promise<never> {
  await sleep(LONGEST_PAUSE_MS, signal)
  throw new MigrationError(`the new cluster is more than ${LONGEST_PAUSE_MS / 1_000} s behind`)
}

/** Fences any in-flight switch request. Resolves with true if it had already taken effect. */
async function fence(clusters: Clusters): Promise<boolean> {
  const state = await clusters.target.state()
  if (clusters.target.hasPhases && state.phase !== 'following') return true
  // This call cannot undo a completed switchover. If the switchover took effect after the read
  // above, the epoch has changed and the call fails.
  await follow(clusters, state)
  return false
}
