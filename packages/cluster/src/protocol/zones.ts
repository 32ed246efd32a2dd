/** A zone is what fails together. A member that names none is a zone of its own. */
import type { Membership } from '@coracle/raft-core'
import type { Progress } from './messages.ts'

type Placed = Pick<Progress, 'id' | 'zone'>

/** How many others of these members are in the zone of this one. */
export function countNeighbours({ id, zone }: Placed, members: readonly Placed[]): number {
  if (zone === undefined) return 0
  return members.filter((other) => other.zone === zone && other.id !== id).length
}

/**
 * How many zones can be lost, whichever they are, before the cluster stops. During joint consensus,
 * both sets of voters need their majority (§6).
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

/** The zone with the most votes is lost first. */
function countLosses(voters: readonly Placed[], majority: number): number {
  const [lost] = voters.toSorted((a, b) => countNeighbours(b, voters) - countNeighbours(a, voters))
  const left = voters.filter(
    (voter) => voter !== lost && (voter.zone === undefined || voter.zone !== lost?.zone),
  )
  return left.length < majority ? 0 : 1 + countLosses(left, majority)
}
