/**
 * The /debug/vars endpoint. Omits Go's memory statistics and the command line, which may contain
 * passwords.
 */
import type { NodeId, RaftNode } from '@coracle/raft-core'
import { readProcessLimit } from '../metrics/process-metrics.ts'
import { memberIdOf } from '../../protocol/ids.ts'
import { type Endpoint, json } from './endpoint.ts'

export function debugVarsEndpoint(node: Pick<RaftNode, 'status'>): Endpoint {
  return () => {
    const { id, term, role, leader, commitIndex, appliedIndex, peers } = node.status()
    const progress = peers.map((peer) => [formatId(peer.id), { match: peer.matchIndex }])
    return json(200, {
      file_descriptor_limit: readProcessLimit('open files') ?? 0,
      'raft.status': {
        id: formatId(id),
        term,
        commit: commitIndex,
        lead: leader === null ? '0' : formatId(leader),
        raftState: STATES.get(role) ?? 'StateFollower',
        applied: appliedIndex,
        progress: Object.fromEntries(progress),
      },
    })
  }
}

const STATES: ReadonlyMap<string, string> = new Map([
  ['leader', 'StateLeader'],
  ['candidate', 'StateCandidate'],
  ['pre-candidate', 'StatePreCandidate'],
])

function formatId(id: NodeId): string {
  return memberIdOf(id).toString(16)
}
