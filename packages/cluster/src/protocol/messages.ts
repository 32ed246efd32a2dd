/** The requests between members, as JSON. Every reply is the state of its sender. */
import {
  type LogIndex,
  MAX_REMOVED,
  type Membership,
  type NodeId,
  type Peer,
} from '@coracle/raft-core'
import { count, flag, list, name, oneOf, record, text } from './shape.ts'

export interface Request {
  /**
   * - `join`: the peer has an empty storage, and a leader adds it as a learner.
   * - `found`: the peer founds the cluster if all founders reply that they are still empty.
   * - `announce`: the peer is a member. A leader corrects its address; an empty member asks it to join.
   * - `remove`: a leader removes the peer.
   */
  readonly type: 'join' | 'found' | 'announce' | 'remove'
  readonly cluster: string
  readonly peer: Peer
}

export type Reply =
  | { readonly state: 'empty'; readonly id: NodeId; readonly founders: readonly string[] }
  /** No longer empty, but without a durable membership. */
  | { readonly state: 'starting' }
  | MemberReply
  /** Takes the place of a reply that did not come. */
  | { readonly state: 'unreachable'; readonly why: string }

export interface MemberReply {
  readonly state: 'member'
  readonly membership: Membership
  readonly membershipIndex: LogIndex
  readonly isCommitted: boolean
}

/** The replies to one request, by address. */
export type Replies = ReadonlyMap<string, Reply>

/** Beyond this many, a leader adds no member: each of them costs a connection. */
export const MAX_MEMBERS = 1_024

const PEER = record<Peer>({ id: name, address: text })
const IDS = list(name, MAX_MEMBERS)

const REQUEST = record<Request>({
  type: oneOf('join', 'found', 'announce', 'remove'),
  cluster: name,
  peer: record<Peer>({ id: name, address: name }),
})

const REPLIES = {
  empty: record({ state: oneOf('empty'), id: name, founders: list(name, MAX_MEMBERS) }),
  starting: record({ state: oneOf('starting') }),
  member: record<MemberReply>({
    state: oneOf('member'),
    membership: record<Membership>({
      voters: IDS,
      outgoing: IDS,
      learners: IDS,
      peers: list(PEER, MAX_MEMBERS),
      removed: list(PEER, MAX_REMOVED),
    }),
    membershipIndex: count,
    isCommitted: flag,
  }),
}
const STATE = record({ state: oneOf('empty', 'starting', 'member') })

/** Throws if the request is invalid, or belongs to another cluster. */
export function parseRequest(json: string, cluster: string): Request {
  const request = REQUEST(JSON.parse(json), 'request')
  if (request.cluster !== cluster) throw new RangeError(`its cluster is named ${cluster}`)
  return request
}

/** Throws if the reply is not that of a member. */
export function parseReply(json: string): Reply {
  const reply: unknown = JSON.parse(json)
  return REPLIES[STATE(reply, 'reply').state](reply, 'reply')
}

export function membersAmong(replies: Replies): readonly MemberReply[] {
  return [...replies.values()].filter((reply) => reply.state === 'member')
}

/** Whether a reply shows that the removal of `id` is committed. */
export function isRemoved(id: NodeId, replies: Replies): boolean {
  return membersAmong(replies).some(
    ({ membership, isCommitted }) =>
      isCommitted && membership.removed.some((peer) => peer.id === id),
  )
}
