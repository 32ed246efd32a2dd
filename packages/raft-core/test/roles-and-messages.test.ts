import { describe, expect, test } from 'vitest'
import type { Role } from '../src/logging/trace.ts'
import type { Message } from '../src/messages.ts'
import type { ProtocolMessage } from '../src/protocol/raft.ts'
import type { Term } from '../src/types.ts'
import {
  accepted,
  appendEntries,
  commands,
  commit,
  heartbeat,
  heartbeatReply,
  installSnapshot,
  moved,
  otherCluster,
  preVote,
  preVoteReply,
  readIndex,
  readIndexReply,
  removed,
  requestVote,
  timeoutNow,
  vote,
  without,
} from './support/messages.ts'
import { type Server, server } from './support/server.ts'

type Type = ProtocolMessage['type']

/** Expected outcomes for a message with the same, a lower or a higher term. */
interface Expected {
  readonly same: string
  readonly stale: string
  readonly newer: string
}

const messages: Record<Type, (term: Term) => Message> = {
  'pre-vote': (term) => preVote({ from: 'b', term, last: [4, 9] }),
  'pre-vote-reply': (term) => preVoteReply({ from: 'b', term }),
  'request-vote': (term) => requestVote({ from: 'b', term, last: [4, 9] }),
  'request-vote-reply': (term) => vote({ from: 'b', term }),
  'append-entries': (term) =>
    appendEntries({ from: 'b', term, prev: [1, 2], entries: commands(3, 4) }),
  'append-entries-reply': (term) => accepted({ from: 'b', term, index: 3 }),
  commit: (term) => commit({ from: 'b', term, commit: 1 }),
  heartbeat: (term) => heartbeat({ from: 'b', term }),
  'heartbeat-reply': (term) => heartbeatReply({ from: 'b', term }),
  'install-snapshot': (term) => installSnapshot({ from: 'b', term, at: [1, 9] }),
  'timeout-now': (term) => timeoutNow({ from: 'b', term }),
  'read-index': (term) => readIndex({ from: 'b', term, id: 1 }),
  'read-index-reply': (term) => readIndexReply({ from: 'b', term, id: 1, index: 1 }),
  removed: (term) => removed({ from: 'b', term, index: 9, membership: without('a') }),
  'other-cluster': (term) => otherCluster({ from: 'b', term, clusterId: 7 }),
  moved: (term) => moved({ from: 'b', term, address: 'at-b' }),
}

/** Creates a node with the given role, in term 5 of a three-node cluster. */
function inRole(role: Role): Server {
  const a = server({ term: role === 'follower' || role === 'pre-candidate' ? 5 : 4, terms: [1] })
  if (role === 'leader') a.lead()
  if (role === 'candidate' || role === 'pre-candidate') a.input((raft) => raft.campaign())
  if (role === 'candidate') a.receive(preVoteReply({ from: 'c', term: 4 }))
  expect([a.raft.role, a.raft.term]).toEqual([role, 5])
  a.takeSent()
  return a
}

/**
 * Sends a message to a node with the given role, and returns a short description of how the node
 * reacted.
 */
function outcome(role: Role, type: Type, term: Term): string {
  const a = inRole(role)
  const ignored = a.ignored.length
  const lastIndex = a.raft.lastIndex
  const left = a.receive(messages[type](term))
  const words: string[] = []
  if (a.raft.role !== role || a.raft.term !== 5) words.push(`${a.raft.role} of ${a.raft.term}`)
  if (a.raft.leader !== null && a.raft.leader !== 'a') words.push(`follows ${a.raft.leader}`)
  if (a.raft.role === 'follower' && a.raft.lastIndex > lastIndex) words.push('appends')
  if (role === 'leader' && a.raft.commitIndex > 2) words.push('commits')
  if (a.raft.isRemoved) words.push('is removed')
  if (a.reads.length > 0) words.push('settles the read')
  for (const message of left)
    if (message.to === 'b')
      if ('granted' in message) words.push(message.granted ? 'yes' : 'no')
      else if ('accepted' in message) words.push(message.accepted ? 'accepts' : 'refuses')
      else words.push(message.type)
  words.push(...a.ignored.slice(ignored).map((why) => `ignored: ${why}`))
  return words.join(', ') || 'nothing'
}

const ELECTION = 'ignored: no election is in progress'
const ANSWERS = 'ignored: only a leader handles replies'
const OVER = 'ignored: its term is over'

const noElection: Expected = { same: ELECTION, stale: OVER, newer: `follower of 6, ${ELECTION}` }
const noAnswers: Expected = { same: ANSWERS, stale: OVER, newer: `follower of 6, ${ANSWERS}` }
/**
 * The expected outcome for a message from a stale leader: the node drops the message and replies
 * with a rejection.
 */
const REFUSES = `refuses, ${OVER}`
const appends: Expected = {
  same: 'follower of 5, follows b, appends, accepts',
  stale: REFUSES,
  newer: 'follower of 6, follows b, appends, accepts',
}
const beats: Expected = {
  same: 'follower of 5, follows b, heartbeat-reply',
  stale: REFUSES,
  newer: 'follower of 6, follows b, heartbeat-reply',
}
/** Expected outcomes for leader messages that get no reply. */
const noReply: Expected = {
  same: 'follower of 5, follows b',
  stale: REFUSES,
  newer: 'follower of 6, follows b',
}
const announces: Expected = {
  same: 'follower of 5, follows b',
  stale: REFUSES,
  newer: 'follower of 6, follows b',
}
const LEADS = 'ignored: this node leads the term'
/** A node that is not the leader replies immediately that the read index request failed. */
const readFails: Expected = {
  same: 'read-index-reply',
  stale: 'read-index-reply',
  newer: 'follower of 6, read-index-reply',
}
const readCompletes: Expected = {
  same: 'settles the read',
  stale: OVER,
  newer: 'follower of 6, settles the read',
}
const TAKES_OVER = 'candidate of 7, request-vote'
const onlyFollowers: Expected = {
  same: 'ignored: only a follower takes over',
  stale: OVER,
  newer: TAKES_OVER,
}
/** A node accepts a removal notice with any term, because removal is permanent. */
const leaves: Expected = {
  same: 'follower of 5, is removed',
  stale: 'follower of 5, is removed',
  newer: 'follower of 6, is removed',
}
const UNNAMED = 'ignored: this node does not know its own cluster id'
const foreignCluster: Expected = { same: UNNAMED, stale: OVER, newer: `follower of 6, ${UNNAMED}` }
const MOVES = 'ignored: only a leader changes the membership'
const noMove: Expected = { same: MOVES, stale: OVER, newer: `follower of 6, ${MOVES}` }
const ALIVE = 'ignored: the leader is alive'

/** The type makes this table exhaustive: a missing role or message type is a compile error. */
const table: Record<Role, Record<Type, Expected>> = {
  follower: {
    'pre-vote': { same: 'yes', stale: 'no', newer: 'follower of 6, yes' },
    'pre-vote-reply': noElection,
    'request-vote': { same: 'yes', stale: 'no', newer: 'follower of 6, yes' },
    'request-vote-reply': noElection,
    'append-entries': { ...appends, same: 'follows b, appends, accepts' },
    'append-entries-reply': noAnswers,
    commit: { ...noReply, same: 'follows b' },
    heartbeat: { ...beats, same: 'follows b, heartbeat-reply' },
    'heartbeat-reply': noAnswers,
    'install-snapshot': { ...announces, same: 'follows b' },
    'timeout-now': { same: 'candidate of 6, request-vote', stale: OVER, newer: TAKES_OVER },
    'read-index': readFails,
    'read-index-reply': readCompletes,
    removed: { ...leaves, same: 'is removed', stale: 'is removed' },
    'other-cluster': foreignCluster,
    moved: noMove,
  },
  'pre-candidate': {
    'pre-vote': { same: 'yes', stale: 'no', newer: 'follower of 6, yes' },
    'pre-vote-reply': { ...noElection, same: 'candidate of 6, request-vote' },
    'request-vote': { same: 'yes', stale: 'no', newer: 'follower of 6, yes' },
    'request-vote-reply': noElection,
    'append-entries': appends,
    'append-entries-reply': noAnswers,
    commit: noReply,
    heartbeat: beats,
    'heartbeat-reply': noAnswers,
    'install-snapshot': announces,
    'timeout-now': onlyFollowers,
    'read-index': readFails,
    'read-index-reply': readCompletes,
    removed: leaves,
    'other-cluster': foreignCluster,
    moved: noMove,
  },
  candidate: {
    'pre-vote': { same: 'yes', stale: 'no', newer: 'follower of 6, yes' },
    'pre-vote-reply': noElection,
    // A candidate has already voted for itself in this term.
    'request-vote': { same: 'no', stale: 'no', newer: 'follower of 6, yes' },
    'request-vote-reply': { ...noElection, same: 'leader of 5, append-entries' },
    'append-entries': appends,
    'append-entries-reply': noAnswers,
    commit: noReply,
    heartbeat: beats,
    'heartbeat-reply': noAnswers,
    'install-snapshot': announces,
    'timeout-now': onlyFollowers,
    'read-index': readFails,
    'read-index-reply': readCompletes,
    removed: leaves,
    'other-cluster': foreignCluster,
    moved: noMove,
  },
  leader: {
    'pre-vote': { same: 'no', stale: 'no', newer: ALIVE },
    'pre-vote-reply': noElection,
    'request-vote': { same: 'no', stale: 'no', newer: ALIVE },
    'request-vote-reply': noElection,
    // The new entry overwrites the old leader's no-op, so the log does not grow.
    'append-entries': { same: LEADS, stale: REFUSES, newer: 'follower of 6, follows b, accepts' },
    'append-entries-reply': { ...noAnswers, same: 'commits, commit' },
    commit: { ...noReply, same: LEADS },
    heartbeat: { ...beats, same: LEADS },
    'heartbeat-reply': { ...noAnswers, same: 'nothing' },
    'install-snapshot': { ...announces, same: LEADS },
    'timeout-now': onlyFollowers,
    // The leader sends no reply yet, because it must first confirm its leadership with a quorum.
    'read-index': { same: 'nothing', stale: 'nothing', newer: 'follower of 6, read-index-reply' },
    'read-index-reply': readCompletes,
    removed: leaves,
    'other-cluster': foreignCluster,
    moved: { ...noMove, same: 'ignored: the membership already has this address' },
  },
}

const terms = { same: 5, stale: 4, newer: 6 } as const

describe.each(Object.keys(table) as Role[])('a %s', (role) => {
  test.each(Object.keys(messages) as Type[])(
    'handles %s with a lower, equal or higher term',
    (type) => {
      for (const age of ['same', 'stale', 'newer'] as const)
        expect([age, outcome(role, type, terms[age])]).toEqual([age, table[role][type][age]])
    },
  )
})
