/**
 * Computes fault tolerance across zones (failure domains). A member without a `zone` option counts
 * as a separate zone.
 */
import type { Membership } from '@coracle/raft-core'
import type { Progress } from './messages.ts'

type Placed = Pick<Progress, 'id' | 'zone'>

/** Counts the other members in the same zone. */
export function countNeighbours({ id, zone }: Placed, members: readonly Placed[]): number {
  if (zone === undefined) return 0
  return members.filter((other) => other.zone === zone && other.id !== id).length
}

/**
 * Returns how many zone failures the cluster tolerates in the worst case. During joint consensus,
 * both the old and new voter sets need a majority (§6), so the lower tolerance applies.
 */
export function countTolerance(
  { voters, outgoing }: Pick<Membership, 'voters' | 'outgoing'>,
  progress: readonly Progress[],
): number {
  const tolerances = [voters, outgoing]
    .filter(({ length }) => length > 0)
    .map((ids) => {
      const working = progress.filter(({ id, isResponsive }) => isResponsive && ids.includes(id))
      return countLosses(working, Math.floor(ids.length / 2) + 1)
    })
  return Math.min(...tolerances)
}

/**
 * Counts how many zones can fail before the quorum is lost, assuming that the zones with the most
 * voters fail first.
 */
function countLosses(voters: readonly Placed[], majority: number): number {
  const [lost] = voters.toSorted((a, b) => countNeighbours(b, voters) - countNeighbours(a, voters))
  const left = voters.filter(
    (voter) => voter !== lost && (voter.zone === undefined || voter.zone !== lost?.zone),
  )
  return left.length < majority ? 0 : 1 + countLosses(left, majority)
}
