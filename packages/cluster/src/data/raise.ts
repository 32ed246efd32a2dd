/**
 * Terms and revisions are fencing tokens, so a restore must not give out those again that followed its
 * backup. The backup cannot tell how far they went: it may have been restored before, and used for a
 * year. The clock can, if it is read as a counter that runs faster than any cluster.
 */
import type { Environment } from '@coracle/raft-core'
import { checkInteger } from '@coracle/raft-core/checks'

/** The beginning of 2025. */
const EPOCH_MS = 1_735_689_600_000
/** A million a second, which reaches 2^53 in the year 2310. */
const COUNTS_PER_MS = 1_000
/** Where the clock is missing or behind. */
const STEP = 1_000_000_000
/**
 * Lua clients round numbers from 10^14, so the revision clock slows down on 1 July 2027. Until then it equals
 * the clock of earlier releases, which leaves time to upgrade.
 */
const SLOWDOWN_MS = 1_814_400_000_000
/** 20,000 a second, which reaches 10^14 in 2061. */
const SLOW_COUNTS_PER_MS = 20
/** More than repeated restores add in steps. A revision this far ahead comes from the fast clock. */
const MAX_LEAD = 100 * STEP

/**
 * The term with which a cluster goes on after `last`. A `bump` of the operator is added
 * instead.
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
 * Throws unless each is missing, 0 or a positive integer.
 *
 * @internal
 */
export function checkBumps(bumps: Readonly<Record<string, number | undefined>>): void {
  for (const [name, bump = 0] of Object.entries(bumps)) checkInteger(name, bump)
}
