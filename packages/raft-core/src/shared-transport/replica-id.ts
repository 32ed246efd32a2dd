/**
 * A *replica* is one process's member of a group. Raft never accepts the id of a removed node again,
 * so each replica of a group on the same process has a *generation*, which is part of its node id.
 * Generation 0 uses the id of the process, as all members did in release 0.7.
 */
import type { NodeId } from '../types.ts'

export interface ReplicaId {
  readonly process: NodeId
  readonly generation: number
}

const SUFFIX = /~([1-9]\d{0,8})$/

export function formatReplicaId(process: NodeId, generation: number): NodeId {
  return generation === 0 ? process : `${process}~${generation}`
}

export function parseReplicaId(id: NodeId): ReplicaId {
  const match = SUFFIX.exec(id)
  if (match === null) return { process: id, generation: 0 }
  return { process: id.slice(0, match.index), generation: Number(match[1]) }
}

/**
 * Returns the id of the process that runs a member of a hosted group. A node id, such as
 * `status().leader`, is that id, or has a suffix such as `a~2` if the process had an earlier replica.
 */
export function processOf(id: NodeId): NodeId {
  return parseReplicaId(id).process
}
