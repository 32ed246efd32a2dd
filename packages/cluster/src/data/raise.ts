/**
 * Terms and revisions are fencing tokens, so a restore must not reuse values issued after the
 * backup. The highest issued value is unknown, because the same backup may have been restored and
 * used before. New values are therefore derived from the wall clock, scaled to advance faster than
 * any cluster.
 */
import type { Environment } from '@coracle/raft-core'
import { checkInteger } from '@coracle/raft-core/checks'

/** 2025-01-01T00:00:00Z. */
const EPOCH_MS = 1_735_689_600_000
/**
 * Clock-derived terms and revisions grow by one million per second, and stay below 2^53 until 2310.
 */
const COUNTS_PER_MS = 1_000
/** Fallback increment if the clock is unavailable or behind. */
const STEP = 1_000_000_000
/**
 * From this date (1 July 2027), clock-derived revisions grow more slowly, because Lua clients lose
 * precision at 10^14. Until then the rate matches earlier releases, which gives users time to
 * upgrade.
 */
const SLOWDOWN_MS = 1_814_400_000_000
/** At 20,000 per second, clock-derived revisions stay below 10^14 until 2061. */
const SLOW_COUNTS_PER_MS = 20
/**
 * A revision that exceeds the clock-derived value by this much must have been computed at the old,
 * faster rate. Repeated `STEP` increments would not add up to this.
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
 * Like {@link raise}, but for a revision. Earlier releases keep using the faster rate after
 * `SLOWDOWN_MS`. If such a release restored this cluster, the faster rate is used again so that no
 * revision is reused.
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
    throw new RangeError(`${last} cannot be raised to ${raised}: check the clock, or bump by less`)
  return raised
}

/**
 * Throws unless every bump is undefined or a non-negative integer.
 *
 * @internal
 */
export function checkBumps(bumps: Readonly<Record<string, number | undefined>>): void {
  for (const [name, bump = 0] of Object.entries(bumps)) checkInteger(name, bump)
}
