/** Voter placement: selects learners to promote and voters to demote. */
import type { Roster, MemberStatus } from './roster.ts'
import { isClosing, isPreferred, isReady, listCandidates, priorityOf } from './member-status.ts'
import { countNeighbours } from './zones.ts'

/** The learners that can be promoted now. */
export function listSpares(roster: Roster): Roster {
  return listCandidates(roster).filter(isReady)
}

/** Greedily selects learners from the zones with the fewest voters. Preferred members win ties. */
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
 * Sorts voters in demotion order: first unresponsive voters, then voters in over-represented zones,
 * then non-preferred voters. In a tie, the leader comes last.
 */
export function sortByExpendability(voters: Roster): Roster {
  const isStaying = (voter: MemberStatus): number => Number(voter.isResponsive && !isClosing(voter))
  // Do not demote a member first just because its leader priority is 0. Such members often exist
  // only to vote.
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
