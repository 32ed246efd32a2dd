/** Where a vote is best placed: which learner gets the next one, and which voter gives one up. */
import type { Roster, Standing } from './roster.ts'
import { isClosing, isPreferred, isReady, listCandidates, priorityOf } from './standing.ts'
import { countNeighbours } from './zones.ts'

/** The learners that can be promoted now. */
export function listSpares(roster: Roster): Roster {
  return listCandidates(roster).filter(isReady)
}

/** One after the other, a spare from the zone with the fewest votes; among those a preferred one. */
export function chooseSpares(count: number, spares: Roster, voters: Roster): Roster {
  const cost = (spare: Standing): number =>
    2 * countNeighbours(spare, voters) - Number(isPreferred(spare))
  const [best, ...others] = spares.toSorted(
    (a, b) => cost(a) - cost(b) || priorityOf(b) - priorityOf(a),
  )
  if (best === undefined || count <= 0) return []
  return [best, ...chooseSpares(count - 1, others, [...voters, best])]
}

/** The silent first, then those of crowded zones, then those that are not preferred; the leader last. */
export function sortByExpendability(voters: Roster): Roster {
  const isStaying = (voter: Standing): number => Number(voter.isResponsive && !isClosing(voter))
  // A member of priority 0 often exists only to vote, so it is no more expendable than the default.
  const priority = (voter: Standing): number => Math.max(1, priorityOf(voter))
  return voters.toSorted(
    (a, b) =>
      isStaying(a) - isStaying(b) ||
      countNeighbours(b, voters) - countNeighbours(a, voters) ||
      Number(isPreferred(a)) - Number(isPreferred(b)) ||
      priority(a) - priority(b) ||
      Number(a.isLeader) - Number(b.isLeader),
  )
}
