/** Chooses the first revision after a recovery or a restore. */
import type { Environment } from '@coracle/raft-core'
import { counterAt, raiseTo } from '@coracle/raft-core/internal'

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
const MAX_LEAD = 100_000_000_000

/**
 * Returns the first revision of a restored cluster: `last + bump` if `bump` is given, otherwise a
 * clock-derived value above `last`.
 */
export function raiseRevision(
  last: number,
  bump: number | undefined,
  environment: Environment,
): number {
  return raiseTo(revisionByClock(last, environment), last, bump)
}

/** Like {@link raiseRevision}, but a positive `bump` is a minimum, because an earlier restore may have used the clock. */
export function raiseAtLeast(
  last: number,
  bump: number | undefined,
  environment: Environment,
): number {
  if (bump === 0) return last
  return Math.max(
    raiseRevision(last, undefined, environment),
    raiseRevision(last, bump ?? 0, environment),
  )
}

/**
 * Returns the revision that corresponds to the current time, which can be below `last`.
 *
 * Older releases do not switch to the slower rate at `SLOWDOWN_MS`. If an older release has
 * restored this cluster since that date, this function also uses the faster rate, to avoid reusing
 * revisions.
 */
export function revisionByClock(last: number, environment: Pick<Environment, 'timeOfDay'>): number {
  const nowMs = environment.timeOfDay?.() ?? 0
  const slowMs = Math.max(0, nowMs - SLOWDOWN_MS)
  const slow = counterAt(nowMs - slowMs) + Math.floor(slowMs * SLOW_COUNTS_PER_MS)
  return last - slow > MAX_LEAD ? counterAt(nowMs) : slow
}
