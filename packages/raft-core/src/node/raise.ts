/**
 * Chooses the first term and revision after a restore.
 *
 * Applications use terms and revisions as fencing tokens, so a restored cluster must not reuse
 * them. The backup does not record the values issued after it was taken. The new values therefore
 * come from a counter based on the wall clock, which grows faster than any cluster can commit
 * writes.
 */
import { checkInteger } from '../checks.ts'
import type { Environment } from '../environment.ts'

/** 2025-01-01T00:00:00Z. */
const EPOCH_MS = 1_735_689_600_000
/**
 * Growth rate of the clock-based counter. At this rate, the counter stays below 2^53 until the year
 * 2310.
 */
const COUNTS_PER_MS = 1_000
/**
 * Fallback increment for the backup's term or revision. Used if there is no wall clock, or if the
 * clock-based counter is not higher than the value in the backup.
 */
const STEP = 1_000_000_000
/**
 * The date (1 July 2027) on which the revision counter slows to `SLOW_COUNTS_PER_MS`. The slower
 * rate keeps revisions below 10^14, where Lua clients start to lose precision. Older releases do
 * not slow down, so the date was chosen to give users time to upgrade.
 */
const SLOWDOWN_MS = 1_814_400_000_000
/**
 * The growth rate of clock-derived revisions after `SLOWDOWN_MS`. At this rate, they stay below
 * 10^14 until the year 2061.
 */
const SLOW_COUNTS_PER_MS = 20
/**
 * Threshold for detecting a cluster that was restored by an older release. Older releases use a
 * faster counter, so their revisions exceed this release's counter by more than this amount.
 */
const MAX_LEAD = 100 * STEP

/**
 * Returns the first term of a restored cluster: `last + bump` if `bump` is given, otherwise a
 * clock-derived value above `last`.
 *
 * @internal
 */
export function raise(last: number, bump: number | undefined, environment: Environment): number {
  return raiseTo(readFastClock(environment.timeOfDay?.() ?? 0), last, bump)
}

/**
 * Returns the first revision of a restored cluster, as {@link raise} does for the term.
 *
 * Older releases do not switch to the slower rate at `SLOWDOWN_MS`. If an older release has
 * restored this cluster since that date, this function also uses the faster rate, to avoid reusing
 * revisions.
 *
 * @internal
 */
export function raiseRevision(
  last: number,
  bump: number | undefined,
  environment: Environment,
): number {
  const nowMs = environment.timeOfDay?.() ?? 0
  const slowMs = Math.max(0, nowMs - SLOWDOWN_MS)
  const slow = readFastClock(nowMs - slowMs) + Math.floor(slowMs * SLOW_COUNTS_PER_MS)
  return raiseTo(last - slow > MAX_LEAD ? readFastClock(nowMs) : slow, last, bump)
}

function readFastClock(timeMs: number): number {
  return Math.floor((timeMs - EPOCH_MS) * COUNTS_PER_MS)
}

function raiseTo(byClock: number, last: number, bump: number | undefined): number {
  const raised = bump === undefined && byClock > last ? byClock : last + (bump ?? STEP)
  if (!Number.isSafeInteger(raised))
    throw new RangeError(
      `the counter ${last} cannot be raised to ${raised}, which is not a safe integer: check the clock, or use a smaller bump`,
    )
  return raised
}

/**
 * Validates options such as `bumpTerm`. Each value must be undefined or a non-negative integer.
 *
 * @internal
 */
export function checkBumps(bumps: Readonly<Record<string, number | undefined>>): void {
  for (const [name, bump = 0] of Object.entries(bumps)) checkInteger(name, bump)
}
