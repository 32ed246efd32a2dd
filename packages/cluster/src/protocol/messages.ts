/** The requests between members, as JSON. Every reply is the state of its sender. */
import {
  type ClusterId,
  type LogIndex,
  MAX_REMOVED,
  type Membership,
  type NodeId,
  type Peer,
  type Position,
} from '@coracle/raft-core'
import { count, flag, list, name, oneOf, optional, record, text } from '../shape.ts'

/**
 * - `empty`: it knows no cluster of its own yet.
 * - `checking`: it has data, and runs no node until its contacts agree with that data.
 * - `starting`: its node runs, and its start waits for its place in the cluster.
 */
export type Phase = 'empty' | 'checking' | 'starting' | 'serving' | 'closing'

/** Who sends a request or a reply. Members of release 0.2 do not say. */
export interface Sender extends Peer {
  /** Random for each start. It tells a member from a copy of its directory, which has its id. */
  readonly process: string
  /** Unknown until the first leader has committed it. */
  readonly clusterId: ClusterId | undefined
  readonly phase: Phase
  /** The number of voters that its options ask for. */
  readonly voters: number | undefined
  readonly isPreferred: boolean
  /** Missing up to release 0.4. */
  readonly leaderPriority?: number | undefined
  readonly zone?: string | undefined
}

export interface Request {
  /**
   * - `probe`: only asks for the reply. An empty member learns that there is a cluster.
   * - `join`: the peer has an empty storage, and a leader adds it as a learner.
   * - `found`: the peer founds the cluster if all founders reply that they are still empty.
   * - `announce`: the peer is a member, and a leader corrects its address.
   * - `remove`: a leader removes the peer.
   */
  readonly type: 'probe' | 'join' | 'found' | 'announce' | 'remove'
  /** The name of the cluster. */
  readonly cluster: string
  /** The cluster that it is meant for. Any other one replies, but changes nothing. */
  readonly clusterId?: ClusterId | undefined
  /** The address that it is meant for. A name in `join` may lead to any member, and has none. */
  readonly to?: string | undefined
  readonly from?: Sender | undefined
  readonly peer: Peer
  /** From the leader, so that its successor need not count from zero. */
  readonly absences?: readonly Absence[] | undefined
  /** From a member that is `checking`, to the contacts of its options. */
  readonly claim?: Claim | undefined
}

/** For how long a member has not answered any leader. */
export interface Absence {
  readonly id: NodeId
  readonly ms: number
}

/** What the data of a member is worth, for a contact that may have founded another cluster. */
export interface Claim {
  readonly lastIndex: LogIndex
  /** Set if an operator has chosen this data. */
  readonly origin: 'recovered' | 'restored' | undefined
}

export type Reply =
  | EmptyReply
  /** No longer empty, but without a durable membership. */
  | { readonly state: 'starting'; readonly from?: Sender | undefined }
  | MemberReply
  /** The address leads to the process that asked. */
  | { readonly state: 'self'; readonly from?: undefined }
  /** Takes the place of a reply that did not come. */
  | { readonly state: 'unreachable'; readonly why: string; readonly from?: undefined }

export interface EmptyReply {
  readonly state: 'empty'
  readonly from?: Sender | undefined
  readonly id: NodeId
  readonly founders: readonly string[]
  /** It has heard of a cluster, and waits to enter it. */
  readonly isJoining?: boolean | undefined
  /** The addresses from which it has heard of one. */
  readonly callers?: readonly string[] | undefined
}

export interface MemberReply {
  /** Nobody acts on the membership of a member that is `checking`: it may yet be refused. */
  readonly state: 'member' | 'checking'
  readonly from?: Sender | undefined
  readonly membership: Membership
  readonly membershipIndex: LogIndex
  readonly isCommitted: boolean
  /** The end of its log. */
  readonly last?: Position | undefined
  /** The `founders` and `join` of its options. */
  readonly contacts?: readonly string[] | undefined
  /** The members whose nodes it has heard within an election timeout. */
  readonly heard?: readonly NodeId[] | undefined
  /** Only from the leader. */
  readonly report?: Report | undefined
}

/** What only the leader knows. */
export interface Report {
  readonly progress: readonly Progress[]
  /** What the member that asked must wait for, before its start or its close is complete. */
  readonly awaited: string | undefined
}

export interface Progress {
  readonly id: NodeId
  /** The entries of the leader's log that it has not acknowledged. */
  readonly lag: number
  readonly silentMs: number
  /** It answers, and stores what it is sent. */
  readonly isResponsive: boolean
  /** It lacks entries and stores none of them, as a member does whose disk hangs or is full. */
  readonly isStalled?: boolean | undefined
  readonly zone?: string | undefined
}

/** The replies to one request, by address. */
export type Replies = ReadonlyMap<string, Reply>

/** Beyond this many, a leader adds no member: each of them costs a connection. */
export const MAX_MEMBERS = 1_024

/** A member keeps track of this many processes that call on it from outside its cluster. */
export const MAX_CALLERS = 16

/** The longest absences that fit into a request. */
export const MAX_ABSENCES = 200

const PEER = record<Peer>({ id: name, address: text })
const NAMES = list(name, MAX_MEMBERS)

const SENDER = optional(
  record<Sender>({
    id: name,
    address: text,
    process: name,
    clusterId: optional(count),
    phase: oneOf('empty', 'checking', 'starting', 'serving', 'closing'),
    voters: optional(count),
    isPreferred: flag,
    leaderPriority: optional(count),
    zone: optional(name),
  }),
)

const REQUEST = record<Request>({
  type: oneOf('join', 'found', 'announce', 'remove'),
  cluster: name,
  clusterId: optional(count),
  to: optional(name),
  from: SENDER,
  peer: record<Peer>({ id: name, address: name }),
  absences: optional(list(record<Absence>({ id: name, ms: count }), MAX_ABSENCES)),
  claim: optional(
    record<Claim>({ lastIndex: count, origin: optional(oneOf('recovered', 'restored')) }),
  ),
})

const MEMBER_REPLY = record<MemberReply>({
  state: oneOf('member', 'checking'),
  from: SENDER,
  membership: record<Membership>({
    voters: NAMES,
    outgoing: NAMES,
    learners: NAMES,
    peers: list(PEER, MAX_MEMBERS),
    removed: list(PEER, MAX_REMOVED),
  }),
  membershipIndex: count,
  isCommitted: flag,
  last: optional(record<Position>({ term: count, index: count })),
  contacts: optional(NAMES),
  heard: optional(NAMES),
  report: optional(
    record<Report>({
      progress: list(
        record<Progress>({
          id: name,
          lag: count,
          silentMs: count,
          isResponsive: flag,
          isStalled: optional(flag),
          zone: optional(name),
        }),
        MAX_MEMBERS,
      ),
      awaited: optional(text),
    }),
  ),
})

const REPLIES = {
  empty: record<EmptyReply>({
    state: oneOf('empty'),
    from: SENDER,
    id: name,
    founders: NAMES,
    isJoining: optional(flag),
    callers: optional(list(name, MAX_CALLERS)),
  }),
  starting: record({ state: oneOf('starting'), from: SENDER }),
  checking: MEMBER_REPLY,
  member: MEMBER_REPLY,
}
const STATE = record({ state: oneOf('empty', 'starting', 'checking', 'member') })

/**
 * Release 0.2 refuses a type that it does not know. So a probe travels as the announcement of a peer
 * whose id is that of the process, which no membership has.
 */
export function formatRequest(request: Request & { readonly from: Sender }): string {
  if (request.type !== 'probe') return JSON.stringify(request)
  const { process: id, address } = request.from
  return JSON.stringify({ ...request, type: 'announce', peer: { id, address } })
}

/** Throws if the request is invalid, or is meant for another name of a cluster or another address. */
export function parseRequest(
  json: string,
  receiver: { readonly name: string; readonly address: string },
): Request {
  const request = REQUEST(JSON.parse(json), 'request')
  const { cluster, to = receiver.address, from, peer } = request
  if (cluster !== receiver.name) throw new RangeError(`its cluster is named ${receiver.name}`)
  if (to !== receiver.address) throw new RangeError(`it leads to the member at ${receiver.address}`)
  return peer.id === from?.process ? { ...request, type: 'probe' } : request
}

/** Throws if the reply is not that of a member. */
export function parseReply(json: string): Reply {
  const reply: unknown = JSON.parse(json)
  return REPLIES[STATE(reply, 'reply').state](reply, 'reply')
}

export function hasData(reply: Reply | undefined): reply is MemberReply {
  return reply?.state === 'member' || reply?.state === 'checking'
}

/** The replies of the members that run a node. */
export function membersAmong(replies: Replies): readonly MemberReply[] {
  return [...replies.values()].filter(hasData).filter(({ state }) => state === 'member')
}

/** Whether a reply shows that the removal of `id` is committed. */
export function isRemoved(id: NodeId, replies: Replies): boolean {
  return membersAmong(replies).some(
    ({ membership, isCommitted }) =>
      isCommitted && membership.removed.some((peer) => peer.id === id),
  )
}
