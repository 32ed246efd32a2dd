import type { Entry, LogIndex, Membership, NodeId, Role, Term } from '@coracle/raft-core'
import { stateOf } from '@coracle/raft-core/internal'
import type { ScenarioCluster } from './cluster.ts'
import type { ScenarioNode } from './node.ts'

/**
 * A point-in-time view of a node. For a crashed node, it shows the disk and the last in-memory
 * state.
 */
export interface NodeView {
  readonly id: NodeId
  readonly role: Role | 'down' | 'removed'
  readonly term: Term
  readonly votedFor: NodeId | null
  /** The nodes that voted for this node in its latest election or pre-vote. */
  readonly votes: readonly NodeId[]
  /** The ticks since the election timer was reset. */
  readonly electionElapsed: number
  /** The election timeout, in ticks. */
  readonly electionTimeout: number
  /** The entries on the disk. */
  readonly log: readonly Entry[]
  readonly commitIndex: LogIndex
  /** On a leader, the last index that each other member has acknowledged. */
  readonly matchIndexes: Readonly<Record<NodeId, LogIndex>>
  /** True until the node knows that the cluster has formed. It then needs only a majority. */
  readonly needsAllVoters: boolean
  readonly membership: Membership
  /** The members whose removal waits for this node's quorum check. */
  readonly removing: readonly NodeId[]
  /** The applied commands, in order. */
  readonly applied: readonly string[]
  /** The nodes that this node cannot reach because of a partition. */
  readonly cutFrom: readonly NodeId[]
}

export function viewOf(node: ScenarioNode, cluster: ScenarioCluster): NodeView {
  const { id, latestRaft: raft } = node
  const { term, votedFor, votes, electionElapsed, electionTimeout, commitIndex } = stateOf(raft)
  const role = raft.isRemoved ? 'removed' : raft.role
  return {
    id,
    role: node.isUp ? role : 'down',
    term,
    votedFor,
    votes: [...votes].filter(([, granted]) => granted).map(([voter]) => voter),
    electionElapsed,
    electionTimeout,
    log: node.disk.log,
    commitIndex,
    matchIndexes: Object.fromEntries(raft.peers.map((peer) => [peer.id, peer.matchIndex])),
    needsAllVoters: raft.isFounding,
    membership: raft.membership,
    removing: node.removing,
    applied: [...node.state],
    cutFrom: [...cluster.nodes.keys()].filter((to) => cluster.isCut(id, to)),
  }
}
