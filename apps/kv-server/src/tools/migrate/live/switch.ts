/**
 * Switchover: freezes the source, waits for the target to catch up, and makes the target writable.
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

/** etcd has no conditional alarms, so a timed-out freeze request cannot be fenced. */
const LATE_FREEZE =
  '. The request to stop its writes had no answer: if it takes effect after all, add --abort'

export interface SwitchOptions {
  readonly follower: Pick<TargetFollower, 'reached'>
  /** Whether an earlier attempt left the source frozen. */
  readonly isResumed: boolean
  /** Aborting rolls back the switchover unless it has already taken effect. */
  readonly signal: AbortSignal
}

/**
 * Resolves with the write downtime in milliseconds. Rejects with a {@link MigrationError} stating
 * which cluster is writable. Two invariants ensure that at most one is, even if the command
 * crashes:
 *
 * 1. The target is switched only while the source is frozen, and only at its final revision.
 * 2. The source is unfrozen only after this attempt's switch request has been fenced.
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
    // This is the final revision, because the alarm was committed to the source's log and the read
    // is linearizable.
    const revision = await fetchRevision(source, signal)
    await alongside([deadline], signal, (ended) => follower.reached(revision, ended))
    // An etcd target cannot verify its revision during switchover, so check for other writers here.
    if (!target.hasPhases) await fetchBothRevisions(clusters)
    // Set this first, because a failed request may still have taken effect.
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
    // Fence before unfreezing (invariant 2). If the target is unreachable, leave the source frozen,
    // because downtime is safer than split brain.
    const isSwitched = isRequested && (await fence(clusters).catch(inDoubt))
    if (isSwitched) return performance.now() - begun
    // An earlier attempt froze the source, so let the operator decide whether to unfreeze it.
    if (isResumed)
      throw new MigrationError(`${reason}. Both clusters reject writes. ${WHILE_FROZEN}`, { cause })
    // A failed freeze request may still have raised the alarm.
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
  // This cannot undo a switchover: if the switch request arrives after the read above, the epoch
  // check fails.
  await follow(clusters, state)
  return false
}
