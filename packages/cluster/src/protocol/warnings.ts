/** Builds health warnings about unresponsive voters, stalled members and zone placement. */
import type { Membership } from '@coracle/raft-core'
import type { Settings } from '../options.ts'
import { describePeer } from './describe.ts'
import type { Progress } from './messages.ts'
import { countNeighbours } from './zones.ts'

export function listWarnings(
  { voters, peers }: Membership,
  progress: readonly Progress[],
  { electionMs }: Pick<Settings, 'electionMs'>,
): readonly string[] {
  const byId = new Map(progress.map((each) => [each.id, each]))
  const members = peers.flatMap((peer) => {
    const { silentMs = 0, isStalled = false } = byId.get(peer.id) ?? {}
    const isVoter = voters.includes(peer.id)
    const member = `the ${isVoter ? 'voter' : 'learner'} ${describePeer(peer)}`
    if (silentMs >= electionMs) return isVoter ? `${member} is not responding` : []
    if (!isStalled) return []
    return `${member} responds, but is not storing log entries: check its disk, and whether the leader can take snapshots`
  })
  return [...members, ...describeCrowding(progress.filter(({ id }) => voters.includes(id)))]
}

function describeCrowding(voters: readonly Progress[]): readonly string[] {
  const crowded = voters.find((voter) => {
    const neighbours = countNeighbours(voter, voters)
    return neighbours > 0 && 2 * (neighbours + 1) >= voters.length
  })
  return crowded === undefined
    ? []
    : [
        `the loss of the zone ${crowded.zone} would stop the cluster: run members in at least three zones`,
      ]
}
