/** What one replica knows about its group. Views are stored and sent as JSON. */
import { parseReplicaId } from '../shared-transport/replica-id.ts'
import type { ClusterId, LogIndex, Membership, NodeId, Position, Term } from '../types.ts'

/** The optional fields are absent in the data of release 0.8. */
export interface View {
  /** Distinguishes the groups that have had the same name (identity.ts). */
  readonly id?: string | undefined
  /** The identities of the groups from which this one was recovered. */
  readonly ancestors?: readonly string[] | undefined
  /** Null until the replica knows that the cluster id is committed. */
  readonly cluster: ClusterId | null
  /** The current and the removed members. */
  readonly replicas: readonly NodeId[]
  readonly voters: readonly NodeId[]
  /** The old voters of a joint configuration. */
  readonly outgoing?: readonly NodeId[] | undefined
  readonly learners?: readonly NodeId[] | undefined
  /** The position of the last log entry. */
  readonly term: Term
  readonly index?: LogIndex | undefined
}

/** Combines a replica's log with what its record says about the group. */
export function viewOf(
  self: NodeId,
  { peers, removed, voters, outgoing, learners }: Membership,
  last: Position,
  { id, ancestors, cluster }: Pick<View, 'id' | 'ancestors' | 'cluster'>,
): View {
  const replicas = [...new Set([self, ...[...peers, ...removed].map((peer) => peer.id)])]
  return { id, ancestors, cluster, replicas, voters, outgoing, learners, ...last }
}

export function membersOf({ voters, outgoing = [], learners = [] }: View): readonly NodeId[] {
  return [...new Set([...voters, ...outgoing, ...learners])]
}

/** Whether `a` has a more recent log than `b` (§5.4.1). */
export function isAhead(a: View, b: View): boolean {
  return a.term === b.term ? (a.index ?? 0) > (b.index ?? 0) : a.term > b.term
}

/** Whether the voters for which `counts` is true are a majority of both configurations. */
export function isQuorum(
  { voters, outgoing = [] }: View,
  counts: (id: NodeId) => boolean,
): boolean {
  const isMajority = (ids: readonly NodeId[]): boolean => 2 * ids.filter(counts).length > ids.length
  return isMajority(voters) && (outgoing.length === 0 || isMajority(outgoing))
}

/** Returns the highest generation that `process` has among `ids`, or -1. */
export function generationAmong(ids: readonly NodeId[], process?: NodeId): number {
  const replicas = ids.map(parseReplicaId).filter((id) => (process ?? id.process) === id.process)
  return Math.max(-1, ...replicas.map(({ generation }) => generation))
}
