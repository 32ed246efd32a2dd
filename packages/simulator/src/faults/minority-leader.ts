/**
 * Tests the worst case for follower reads: the leader and one follower are partitioned from the
 * majority. The follower still receives heartbeats, but misses the majority's new writes. It is
 * either a learner or one of five voters.
 */
import type { NodeId } from '@coracle/raft-core'
import type { Clients } from '../cluster/clients.ts'
import { isQuorum } from '../cluster/quorum.ts'
import { failSimulation } from '../environment/fail-simulation.ts'
import type { IsolationParts } from './leader-isolation.ts'

const PARTITION_TIMEOUTS = 4
const REQUESTS_PER_TIMEOUT = 8

export function isolateLeaderWithFollower(parts: IsolationParts, clients: Clients): void {
  const { cluster, random, electionMs, later } = parts
  const [leader] = cluster.leaders
  const membership = leader === undefined ? undefined : cluster.statusOf(leader)?.membership
  if (leader === undefined || membership === undefined) return
  const followers = membership.peers.map(({ id }) => id).filter((id) => id !== leader)
  const follower = membership.learners[0] ?? random.pick(followers)
  const majority = followers.filter((id) => id !== follower)
  // Isolating two of four voters would leave no majority. Demote the follower to a learner, so that
  // the next attempt can proceed.
  if (!isQuorum(membership, majority)) return demote(parts, leader, follower)
  cluster.injected('leader isolated with a follower')
  cluster.trace(`network partition: ${leader} ${follower} and ${majority.join(' ')}`)
  for (const inside of [leader, follower])
    for (const outside of majority) {
      cluster.network.cut(inside, outside)
      cluster.network.cut(outside, inside)
    }
  for (let request = 0; request < PARTITION_TIMEOUTS * REQUESTS_PER_TIMEOUT; request++)
    later((request * electionMs) / REQUESTS_PER_TIMEOUT, () => {
      for (const id of cluster.leaders)
        if (majority.includes(id)) clients.read(id).catch(failSimulation)
      clients.read(follower).catch(failSimulation)
    })
  later(PARTITION_TIMEOUTS * electionMs, () => cluster.heal())
}

function demote({ cluster }: IsolationParts, leader: NodeId, id: NodeId): void {
  cluster.injected('voter demoted')
  cluster.request(leader, 'change', (node) => node.changeMembership([{ type: 'demote-voter', id }]))
}
