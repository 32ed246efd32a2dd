import type { Membership, NodeId } from '@coracle/raft-core'

/**
 * Whether `nodes` includes a majority of the voters and, during joint consensus, of the outgoing
 * voters (§5.2; §6). Deliberately independent of the implementation under test.
 */
export function isQuorum({ voters, outgoing }: Membership, nodes: readonly NodeId[]): boolean {
  return [voters, outgoing].every((half) => half.length === 0 || isMajority(half, nodes))
}

function isMajority(half: readonly NodeId[], nodes: readonly NodeId[]): boolean {
  return 2 * half.filter((id) => nodes.includes(id)).length > half.length
}

/** Whether a node is a voter or a learner. */
export function isMember(membership: Membership, id: NodeId): boolean {
  return membership.peers.some((peer) => peer.id === id)
}
