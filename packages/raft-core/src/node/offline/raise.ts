/**
 * Raises a counter, such as the term, after a restore.
 *
 * Applications use such counters as fencing tokens, so a restored cluster must not reuse their
 * values. The backup does not record the values issued after it was taken. The new value therefore
 * comes from a counter based on the wall clock, which grows faster than any cluster can commit
 * writes.
 */
import { checkInteger } from '../../arguments/checks.ts'
import { type Environment, systemEnvironment } from '../../platform/environment.ts'
import { sleep } from '../../platform/waiting.ts'
import { RECOVERY_TERM_STEP } from '../../types.ts'

/** 2025-01-01T00:00:00Z. */
const EPOCH_MS = 1_735_689_600_000
/**
 * Growth rate of the clock-based counter. At this rate, the counter stays below 2^53 until the year
 * 2310.
 */
const COUNTS_PER_MS = 1_000
/**
 * Fallback increment for the backup's counter. Used if there is no wall clock, or if the
 * clock-based counter is not higher than the value in the backup.
 */
const STEP = 1_000_000_000

/**
 * Returns the first term of a restored cluster: `last + bump` if `bump` is given, otherwise a
 * clock-derived value. That is far enough above `last` for a state machine to recognize the restore,
 * even if it directly follows another.
 */
export function raise(last: number, bump: number | undefined, environment: Environment): number {
  const term = raiseTo(counterAt(environment.timeOfDay?.() ?? 0), last, bump)
  return bump === undefined ? Math.max(term, last + RECOVERY_TERM_STEP) : term
}

/**
 * A restore that directly follows another can put its term up to a second ahead of the clock. This waits for the
 * clock, so that the next restore gets a higher term. It does not wait for a custom clock, which may stand still.
 */
export async function untilClockPasses(
  term: number,
  custom: Environment | undefined,
): Promise<void> {
  if (custom !== undefined) return
  const environment = systemEnvironment()
  const lead = term - counterAt(environment.timeOfDay?.() ?? 0)
  // A timer can fire a millisecond early.
  if (lead > 0 && lead <= RECOVERY_TERM_STEP) await sleep(environment, lead / COUNTS_PER_MS + 2)
}

/** Returns the clock-based counter at `timeMs`, in milliseconds since 1970. */
export function counterAt(timeMs: number): number {
  return Math.floor((timeMs - EPOCH_MS) * COUNTS_PER_MS)
}

/** Returns `last + bump` if `bump` is given. Otherwise returns `byClock`, unless that is not above `last`. */
export function raiseTo(byClock: number, last: number, bump: number | undefined): number {
  const raised = bump === undefined && byClock > last ? byClock : last + (bump ?? STEP)
  if (!Number.isSafeInteger(raised))
    throw new RangeError(
      `the counter ${last} cannot be raised to ${raised}, which is not a safe integer: check the clock, or use a smaller bump`,
    )
  return raised
}

/** Validates options such as `bumpTerm`. Each value must be undefined or a non-negative integer. */
export function checkBumps(bumps: Readonly<Record<string, number | undefined>>): void {
  for (const [name, bump = 0] of Object.entries(bumps)) checkInteger(name, bump)
}
