/** The pause of a move: from the last write at the source until the target accepts writes. */
import { alongside, fetchRevision, sleep } from '@coracle/backup/follow'
import { explain } from '../../../base/log/explain.ts'
import { MigrationError } from '../operator/error.ts'
import type { TargetFollower } from './follower.ts'
import { freeze, freezeFor, unfreeze } from './freeze.ts'
import { fetchBothRevisions, fetchFollowingState, follow } from './move-status.ts'
import type { Clusters } from './target.ts'

/** If the target takes longer to catch up, writes continue at the source. */
const LONGEST_PAUSE_MS = 5_000

const WHILE_FROZEN =
  'Repeat the command to complete the switch, or add --abort to continue at the old cluster'

/** etcd has no condition for an alarm, so a request without an answer cannot be fenced. */
const LATE_FREEZE =
  '. The request to stop its writes had no answer: if it takes effect after all, add --abort'

export interface SwitchOptions {
  readonly follower: Pick<TargetFollower, 'reached'>
  /** An earlier attempt has left the source frozen. */
  readonly isResumed: boolean
  /** Undoes the switch, unless it is too late for that. */
  readonly signal: AbortSignal
}

/**
 * Resolves with the length of the pause in milliseconds. Rejects with a {@link MigrationError} that
 * says which cluster accepts writes: never both. That holds even if the command dies between any
 * two steps, because of two invariants:
 *
 * 1. The target is asked to switch only while the source is frozen, and only at its last revision.
 * 2. The source is unfrozen only when no request of this attempt can switch the target any more.
 */
export async function switchOver(
  clusters: Clusters,
  { follower, isResumed, signal }: SwitchOptions,
): Promise<number> {
  const { source, target } = clusters
  // A request of an earlier attempt may still be on its way. The new epoch makes it harmless, and
  // gives this attempt an alarm of its own.
  const state = await follow(clusters, await fetchFollowingState(target))
  const alarm = freezeFor(target, state)
  const begun = performance.now()
  let isFrozen = false
  let isRequested = false
  try {
    await freeze(source, alarm)
    isFrozen = true
    // The alarm went through the source's log, and this read is linearizable. So it sees every
    // write that was accepted, and no later one can follow.
    const revision = await fetchRevision(source, signal)
    await alongside([deadline], signal, (ended) => follower.reached(revision, ended))
    // etcd cannot check the revision when it is switched to, so a foreign write must be found here.
    if (!target.hasPhases) await fetchBothRevisions(clusters)
    // Set before the request, since one that fails may have taken effect nevertheless.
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
    // Unfreezing comes after the fence (invariant 2). If the target cannot be asked, the source
    // stays frozen: clients that wait lose nothing, whereas two writable clusters would.
    const isSwitched = isRequested && (await fence(clusters).catch(inDoubt))
    if (isSwitched) return performance.now() - begun
    // The freeze is older than this attempt, so ending it is left to the operator.
    if (isResumed)
      throw new MigrationError(`${reason}. Both clusters reject writes. ${WHILE_FROZEN}`, { cause })
    // Even a request to freeze that failed may have raised the alarm.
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

/** Resolves with whether a request to switch has taken effect. If it has not, it never will. */
async function fence(clusters: Clusters): Promise<boolean> {
  const state = await clusters.target.state()
  if (clusters.target.hasPhases && state.phase !== 'following') return true
  // If the request arrives between the read above and this call, the epoch has changed, and this
  // call fails. It never undoes a switch.
  await follow(clusters, state)
  return false
}
