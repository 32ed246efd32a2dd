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
/** One million per second, which reaches 2^53 in the year 2310. */
const COUNTS_PER_MS = 1_000
/** Fallback increment if the clock is unavailable or behind. */
const STEP = 1_000_000_000
/**
 * Lua clients round numbers from 10^14, so the revision clock slows down on 1 July 2027. Until then it equals
 * the clock of earlier releases, which leaves time to upgrade.
 */
const SLOWDOWN_MS = 1_814_400_000_000
/** 20,000 a second, which reaches 10^14 in 2061. */
const SLOW_COUNTS_PER_MS = 20
/**
 * Exceeds what repeated `STEP` increments can add, so a revision this far ahead must come from the
 * fast clock.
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
 * Like {@link raise}, for a revision. A cluster that an earlier release restored after the slowdown stays on the
 * fast clock, because only that clock exceeds the revisions that it may have issued.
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
