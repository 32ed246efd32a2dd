/** The pause of a move: from the last write at the source until the target accepts writes. */
import { explain } from '../../../base/log/explain.ts'
import { MigrationError } from '../operator/error.ts'
import { revisionOf } from './cluster.ts'
import type { Follower } from './follower.ts'
import { freeze, freezeFor, unfreeze } from './freeze.ts'
import { follow, followingState, revisionsOf } from './move-status.ts'
import type { Clusters } from './target.ts'
import { alongside, sleep } from './tasks.ts'

/** If the target takes longer to catch up, writes continue at the source. */
const LONGEST_PAUSE_MS = 5_000

const WHILE_FROZEN =
  'Repeat the command to complete the switch, or add --abort to continue at the old cluster'

/** etcd has no condition for an alarm, so a request without an answer cannot be fenced. */
const LATE_FREEZE =
  '. The request to stop its writes had no answer: if it takes effect after all, add --abort'

export interface SwitchOptions {
  readonly follower: Pick<Follower, 'reached'>
  /** An earlier attempt has left the source frozen. */
  readonly isResumed: boolean
  /** Undoes the switch, unless it is too late for that. */
  readonly signal: AbortSignal
}

/**
 * Resolves with the length of the pause in milliseconds. Rejects with a {@link MigrationError} that says which
 * cluster accepts writes: never both.
 */
export async function switchOver(
  clusters: Clusters,
  { follower, isResumed, signal }: SwitchOptions,
): Promise<number> {
  const { source, target } = clusters
  const state = await follow(clusters, await followingState(target))
  const alarm = freezeFor(target, state)
  const begun = performance.now()
  let isFrozen = false
  let isRequested = false
  try {
    await freeze(source, alarm)
    isFrozen = true
    const revision = await revisionOf(source, signal)
    await alongside([deadline], signal, (ended) => follower.reached(revision, ended))
    if (!target.hasPhases) await revisionsOf(clusters)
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
    const isSwitched = isRequested && (await fence(clusters).catch(inDoubt))
    if (isSwitched) return performance.now() - begun
    if (isResumed)
      throw new MigrationError(`${reason}. Both clusters reject writes. ${WHILE_FROZEN}`, { cause })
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
  await follow(clusters, state)
  return false
}
