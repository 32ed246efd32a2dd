/** Voter placement: selects learners to promote and voters to demote. */
import type { Roster, MemberStatus } from './roster.ts'
import { isClosing, isPreferred, isReady, listCandidates, priorityOf } from './member-status.ts'
import { countNeighbours } from './zones.ts'

/** The learners that can be promoted now. */
export function listSpares(roster: Roster): Roster {
  return listCandidates(roster).filter(isReady)
}

/**
 * Selects up to `count` learners to promote, each from the zone that has the fewest voters. Ties
 * are broken by `preferred`, then by `leaderPriority`.
 */
export function chooseSpares(count: number, spares: Roster, voters: Roster): Roster {
  const cost = (spare: MemberStatus): number =>
    2 * countNeighbours(spare, voters) - Number(isPreferred(spare))
  const [best, ...others] = spares.toSorted(
    (a, b) => cost(a) - cost(b) || priorityOf(b) - priorityOf(a),
  )
  if (best === undefined || count <= 0) return []
  return [best, ...chooseSpares(count - 1, others, [...voters, best])]
}

/**
 * Sorts voters so that the best candidate for demotion comes first. In order of precedence, the
 * best candidate:
 * 1. is unresponsive or shutting down;
 * 2. is in the zone with the most voters;
 * 3. is not `preferred`;
 * 4. has the lowest `leaderPriority`;
 * 5. is not the leader.
 */
export function sortForDemotion(voters: Roster): Roster {
  const isStaying = (voter: MemberStatus): number => Number(voter.isResponsive && !isClosing(voter))
  // Treat priority 0 like the default of 1. A member with priority 0 is often deployed as a
  // tie-breaking voter, so it should not be demoted first.
  const priority = (voter: MemberStatus): number => Math.max(1, priorityOf(voter))
  return voters.toSorted(
    (a, b) =>
      isStaying(a) - isStaying(b) ||
      countNeighbours(b, voters) - countNeighbours(a, voters) ||
      Number(isPreferred(a)) - Number(isPreferred(b)) ||
      priority(a) - priority(b) ||
      Number(a.isLeader) - Number(b.isLeader),
  )
}
