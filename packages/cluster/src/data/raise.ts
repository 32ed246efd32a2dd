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
 * The term or the revision with which a cluster goes on after `last`. A `bump` of the operator is added
 * instead.
 *
 * @internal
 */
export function raise(last: number, bump: number | undefined, environment: Environment): number {
  const byClock = Math.floor(((environment.timeOfDay?.() ?? 0) - EPOCH_MS) * COUNTS_PER_MS)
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
