import { encodeMembership } from '../../src/codec/records.ts'
import type {
  AppendEntries,
  AppendEntriesReply,
  Commit,
  Heartbeat,
  HeartbeatReply,
  InstallSnapshot,
  Message,
  MessageType,
  Moved,
  OtherCluster,
  PreVote,
  PreVoteReply,
  ReadIndex,
  ReadIndexReply,
  Removed,
  RequestVote,
  RequestVoteReply,
  TimeoutNow,
} from '../../src/messages.ts'
import {
  bootstrapMembership,
  type ClusterId,
  type Entry,
  type LogIndex,
  type Membership,
  type NodeId,
  type Position,
  type Term,
} from '../../src/types.ts'

/** A log position, written as [term, index]. */
export type At = readonly [term: Term, index: LogIndex]

interface Envelope {
  readonly from: NodeId
  readonly to?: NodeId
  readonly term: Term
}

const header = <Type extends MessageType>(type: Type, { from, to = 'a', term }: Envelope) => ({
  type,
  from,
  to,
  term,
})

export const position = ([term, index]: At): Position => ({ term, index })

export const text = (words: string): Uint8Array => new TextEncoder().encode(words)
export const read = (data: Uint8Array): string => new TextDecoder().decode(data)

export const command = (index: LogIndex, term: Term, words = `${term}/${index}`): Entry => ({
  index,
  term,
  type: 'command',
  data: text(words),
})

/** Creates one command entry per term, at consecutive indexes starting at `from`. */
export const commands = (from: LogIndex, ...terms: readonly Term[]): readonly Entry[] =>
  terms.map((term, at) => command(from + at, term))

export const voters = (...ids: readonly NodeId[]): Membership =>
  bootstrapMembership(ids.map((id) => ({ id, address: `at-${id}` })))

/** The membership {a, b, c} after removing the given node. */
export const without = (gone: NodeId): Membership => ({
  ...voters(...['a', 'b', 'c'].filter((id) => id !== gone)),
  removed: [{ id: gone, address: `at-${gone}` }],
})

export const membershipEntry = (index: LogIndex, term: Term, membership: Membership): Entry => ({
  index,
  term,
  type: 'membership',
  data: encodeMembership(membership),
})

export const appendEntries = (
  envelope: Envelope & {
    readonly prev: At
    readonly entries?: readonly Entry[]
    readonly commit?: LogIndex
    readonly round?: number
  },
): AppendEntries => ({
  ...header('append-entries', envelope),
  prevLog: position(envelope.prev),
  entries: envelope.entries ?? [],
  commitIndex: envelope.commit ?? 0,
  round: envelope.round ?? 0,
})

export const accepted = (
  envelope: Envelope & { readonly index: LogIndex; readonly round?: number },
): AppendEntriesReply => ({
  ...header('append-entries-reply', envelope),
  accepted: true,
  index: envelope.index,
  hint: { term: 0, index: 0 },
  round: envelope.round ?? 0,
})

export const refused = (
  envelope: Envelope & { readonly index: LogIndex; readonly hint: At; readonly round?: number },
): AppendEntriesReply => ({
  ...header('append-entries-reply', envelope),
  accepted: false,
  index: envelope.index,
  hint: position(envelope.hint),
  round: envelope.round ?? 0,
})

export const commit = (envelope: Envelope & { readonly commit?: LogIndex }): Commit => ({
  ...header('commit', envelope),
  commitIndex: envelope.commit ?? 0,
})

export const heartbeat = (
  envelope: Envelope & {
    readonly commit?: LogIndex
    readonly round?: number
    readonly address?: string
  },
): Heartbeat => ({
  ...header('heartbeat', envelope),
  commitIndex: envelope.commit ?? 0,
  round: envelope.round ?? 0,
  address: envelope.address ?? '',
})

export const heartbeatReply = (
  envelope: Envelope & { readonly round?: number; readonly promiseMs?: number },
): HeartbeatReply => ({
  ...header('heartbeat-reply', envelope),
  promiseMs: envelope.promiseMs ?? 1000,
  round: envelope.round ?? 0,
})

export const requestVote = (
  envelope: Envelope & {
    readonly last: At
    readonly transfer?: boolean
    readonly address?: string
  },
): RequestVote => ({
  ...header('request-vote', envelope),
  lastLog: position(envelope.last),
  transfer: envelope.transfer ?? false,
  address: envelope.address ?? '',
})

export const vote = (envelope: Envelope, granted = true): RequestVoteReply => ({
  ...header('request-vote-reply', envelope),
  granted,
})

export const preVote = (
  envelope: Envelope & { readonly last: At; readonly address?: string },
): PreVote => ({
  ...header('pre-vote', envelope),
  lastLog: position(envelope.last),
  address: envelope.address ?? '',
})

export const preVoteReply = (envelope: Envelope, granted = true): PreVoteReply => ({
  ...header('pre-vote-reply', envelope),
  granted,
})

export const timeoutNow = (envelope: Envelope): TimeoutNow => header('timeout-now', envelope)

export const readIndex = (envelope: Envelope & { readonly id: number }): ReadIndex => ({
  ...header('read-index', envelope),
  id: envelope.id,
})

export const readIndexReply = (
  envelope: Envelope & { readonly id: number; readonly index: LogIndex },
): ReadIndexReply => ({
  ...header('read-index-reply', envelope),
  id: envelope.id,
  index: envelope.index,
})

export const removed = (
  envelope: Envelope & { readonly index: LogIndex; readonly membership: Membership },
): Removed => ({
  ...header('removed', envelope),
  index: envelope.index,
  membership: envelope.membership,
})

export const otherCluster = (
  envelope: Envelope & { readonly clusterId: ClusterId },
): OtherCluster => ({
  ...header('other-cluster', envelope),
  clusterId: envelope.clusterId,
})

export const moved = (envelope: Envelope & { readonly address: string }): Moved => ({
  ...header('moved', envelope),
  address: envelope.address,
})

export const installSnapshot = (
  envelope: Envelope & {
    readonly at: At
    readonly membership?: Membership
    readonly membershipIndex?: LogIndex
  },
): InstallSnapshot => ({
  ...header('install-snapshot', envelope),
  meta: {
    position: position(envelope.at),
    membership: envelope.membership ?? voters('a', 'b', 'c'),
    membershipIndex: envelope.membershipIndex ?? 1,
  },
})

/** Filters messages by type, and narrows the result type. */
export function only<Type extends MessageType>(
  messages: readonly Message[],
  type: Type,
): readonly Extract<Message, { type: Type }>[] {
  return messages.filter(
    (message): message is Extract<Message, { type: Type }> => message.type === type,
  )
}
