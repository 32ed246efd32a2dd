import { encodeClusterId } from '../../src/codec/records.ts'
import type { RaftEvent } from '../../src/logging/trace.ts'
import type { HeartbeatReply, Message } from '../../src/messages.ts'
import type { MembershipOutcome } from '../../src/protocol/index.ts'
import type { ClusterId, Entry, Membership, MembershipChange, NodeId } from '../../src/types.ts'
import { accepted, appendEntries, heartbeat, heartbeatReply, voters } from './messages.ts'
import { type Server, server, type ServerOptions } from './server.ts'

/** The id of the cluster of {@link leader} and {@link follower}. */
export const CLUSTER: ClusterId = 1

/** The first entry of the leader of term 2. */
export const clusterIdEntry = (clusterId: ClusterId = CLUSTER): Entry => ({
  index: 2,
  term: 2,
  type: 'no-op',
  data: encodeClusterId(clusterId),
})

/** The voters a, b and c, except that the given nodes are learners. */
export const withLearners = (...learners: readonly NodeId[]): Membership => ({
  ...voters(...new Set(['a', 'b', 'c', ...learners])),
  voters: ['a', 'b', 'c'].filter((id) => !learners.includes(id)),
  learners,
})

/** Creates a, the leader of term 2. Every member has both entries of its log. */
export function leader(
  options: ServerOptions = {},
  members: Membership = voters('a', 'b', 'c'),
): Server {
  const a = server({ members }, options)
  a.lead()
  acknowledge(a, ...a.raft.peers.map(({ id }) => id))
  return a
}

/** Creates a, a follower of b in term 2. Both entries of its log are committed. */
export function follower(
  options: ServerOptions = {},
  members: Membership = voters('a', 'b', 'c'),
): Server {
  const a = server({ members }, options)
  a.receive(
    appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: [clusterIdEntry()], commit: 2 }),
  )
  return a
}

/** Lets followers acknowledge the leader's entire log. */
export function acknowledge(a: Server, ...ids: readonly NodeId[]): readonly Message[] {
  const { term, lastIndex: index } = a.raft
  return a.receive(...ids.map((from) => accepted({ from, term, index })))
}

/** Appends entries of b's term to a follower, and commits them unless `commit` says otherwise. */
export function replicate(
  a: Server,
  entries: readonly Entry[],
  commit: number = a.raft.lastIndex + entries.length,
): readonly Message[] {
  const { term, lastIndex } = a.raft
  const prev = [a.raft.termAt(lastIndex), lastIndex] as const
  return a.receive(appendEntries({ from: 'b', term, prev, entries, commit }))
}

/** Ticks a follower, which receives a heartbeat from b after each tick. */
export function tickFollower(a: Server, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) {
    a.tick()
    a.receive(heartbeat({ from: 'b', term: a.raft.term }))
  }
}

/** Ticks a leader, which receives the given heartbeat replies before each tick. */
export function tickLeader(
  a: Server,
  ticks: number,
  replies: Record<NodeId, Partial<HeartbeatReply>> = { b: {}, c: {} },
): readonly Message[] {
  return Array.from({ length: ticks }).flatMap(() => [
    ...Object.entries(replies).flatMap(([from, fields]) =>
      a.receive({ ...heartbeatReply({ from, term: a.raft.term }), ...fields }),
    ),
    ...a.tick(),
  ])
}

export const change = (a: Server, ...changes: readonly MembershipChange[]): MembershipOutcome =>
  a.input((raft) => raft.changeMembership(changes, null))

export const eventsOf = (a: Server, type: RaftEvent['type']): readonly RaftEvent[] =>
  a.events.filter((event) => event.type === type)

export const recipients = (messages: readonly Message[]): readonly NodeId[] =>
  messages.map(({ to }) => to)
