/** Deprecated aliases, kept for backward compatibility. */
import type { Environment } from './environment.ts'
import { counterAt, raiseTo } from './node/offline/raise.ts'

export {
  /** @deprecated Use `describeEvent`. */ describeEvent as narrate,
  /** @deprecated Use `formatMembership`. */ formatMembership as tellMembership,
  /** @deprecated Use `formatPosition`. */ formatPosition as tellPosition,
} from './describe-event.ts'
export {
  /** @deprecated Not part of the public API. */ AbortScope,
  /** @deprecated Not part of the public API. */ awaitReplay,
  /** @deprecated Not part of the public API. */ bindContext,
  /** @deprecated Not part of the public API. */ capDelay,
  /** @deprecated Not part of the public API. */ checkBumps,
  /** @deprecated Import it from `@coracle/raft-core/groups`. */ checkGroupName,
  /** @deprecated Not part of the public API. */ checkResults,
  /** @deprecated Not part of the public API. */ checkStateMachine,
  /** @deprecated Not part of the public API. */ checkStateOwner,
  /** @deprecated Not part of the public API. */ checkWaiting,
  /** @deprecated Not part of the public API. */ commitFirstCommands,
  /** @deprecated Not part of the public API. */ corruptionError,
  /** @deprecated Not part of the public API. */ findMissingSafeguard,
  /** @deprecated Not part of the public API. */ foreignFileError,
  /** @deprecated Not part of the public API. */ INCOMPLETE_COPY,
  /** @deprecated Not part of the public API. */ isFileOfVolume,
  /** @deprecated Not part of the public API. */ loadSyncPoint,
  /** @deprecated Not part of the public API. */ lostDataError,
  /** @deprecated Not part of the public API. */ mayBeSameCluster,
  /** @deprecated Not part of the public API. */ newerFormatError,
  /** @deprecated Not part of the public API. */ nextTurn,
  /** @deprecated Not part of the public API. */ raise,
  /** @deprecated Not part of the public API. */ recognizeCopies,
  /** @deprecated Not part of the public API. */ RECOVERY_TERM_STEP,
  /** @deprecated Not part of the public API. */ runAfter,
  /** @deprecated Not part of the public API. */ sleep,
  /** @deprecated Not part of the public API. */ START_OPTIONS,
  /** @deprecated Not part of the public API. */ unlessAborted,
  /** @deprecated Not part of the public API. */ Watchers,
  /** @deprecated Not part of the public API. */ withEntries,
} from './internal.ts'

/**
 * Returns the revision that release 0.7 assigns to a restored cluster. The current rule, and the
 * reasons for these numbers, are in `raise-revision.ts` of `@coracle/kv-state-machine`.
 *
 * @deprecated Use `bumpRevision` from `@coracle/kv-state-machine`.
 * @internal
 */
export function raiseRevision(
  last: number,
  bump: number | undefined,
  environment: Environment,
): number {
  const nowMs = environment.timeOfDay?.() ?? 0
  const slowMs = Math.max(0, nowMs - 1_814_400_000_000)
  const slow = counterAt(nowMs - slowMs) + Math.floor(slowMs * 20)
  return raiseTo(last - slow > 1e11 ? counterAt(nowMs) : slow, last, bump)
}
