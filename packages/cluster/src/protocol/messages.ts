/** The requests between members, as JSON. Every reply is the state of its sender. */
import type { LogIndex, Membership, NodeId, Peer } from '@coracle/raft-core'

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

const TYPES: readonly unknown[] = ['join', 'found', 'announce', 'remove']
const STATES: readonly unknown[] = ['empty', 'starting', 'member']

/** Throws if the request is invalid, or belongs to another cluster. */
export function parseRequest(text: string, cluster: string): Request {
  const request = JSON.parse(text) as Partial<Request> | null
  const { id, address } = request?.peer ?? {}
  if (!TYPES.includes(request?.type) || !isName(id) || !isName(address))
    throw new TypeError('invalid request')
  if (request?.cluster !== cluster) throw new RangeError(`its cluster is named ${cluster}`)
  return request as Request
}

/** Throws if the reply is not that of a member. */
export function parseReply(text: string): Reply {
  const reply = JSON.parse(text) as Partial<Reply> | null
  if (!STATES.includes(reply?.state)) throw new TypeError('invalid reply')
  return reply as Reply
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

function isName(value: unknown): boolean {
  return typeof value === 'string' && value !== '' && Buffer.byteLength(value) <= 255
}
