import type { NodeStatus, PeerProgress } from '../status.ts'
import { type Metric, metricsFrom } from './metric.ts'

const ROLES = ['follower', 'pre-candidate', 'candidate', 'leader'] as const

/** Returns the gauges for a node's status. Their names and order do not depend on the status. */
export function statusMetrics(status: NodeStatus): readonly Metric[] {
  const { lastIndex, membership, peers } = status
  const roles = ROLES.map((role) => ({ labels: { role }, value: Number(role === status.role) }))
  const each = (measure: (peer: PeerProgress) => number): Metric['samples'] =>
    peers.map((peer) => ({ labels: { peer: peer.id }, value: measure(peer) }))
  return metricsFrom('coracle_raft', [
    ['role', '1 for the current role.', roles],
    ['has_leader', '1 if a leader is known.', status.leader !== null],
    ['term', 'The current term.', status.term],
    ['commit_index', 'The commit index.', status.commitIndex],
    ['applied_index', 'The applied index.', status.appliedIndex],
    [
      'backlogged',
      '1 if the node holds back commands, because it applies too slowly.',
      status.isBacklogged === true,
    ],
    ['first_index', 'The index of the first log entry.', status.firstIndex],
    ['last_index', 'The index of the last log entry.', lastIndex],
    ['snapshot_index', 'The last index in the latest snapshot.', status.snapshotIndex],
    ['voters', 'Number of voters.', membership.voters.length],
    ['learners', 'Number of learners.', membership.learners.length],
    [
      'peer_match_index',
      'The match index of a peer, on the leader.',
      each((peer) => peer.matchIndex),
    ],
    [
      'peer_lag_entries',
      'Log entries that a peer lacks, on the leader.',
      each((peer) => lastIndex - peer.matchIndex),
    ],
    ['peer_active', '1 if the peer is active, on the leader.', each((peer) => Number(peer.active))],
    [
      'peer_caught_up',
      '1 if the peer keeps up with the log, on the leader.',
      each((peer) => Number(peer.isCaughtUp)),
    ],
  ])
}
