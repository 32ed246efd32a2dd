import { describe, expect, test } from 'vitest'
import type { Message } from '../../src/messages.ts'
import {
  accepted,
  appendEntries,
  heartbeat,
  heartbeatReply,
  installSnapshot,
  only,
  preVote,
  preVoteReply,
  readIndex,
  readIndexReply,
  requestVote,
  timeoutNow,
  vote,
} from '../support/messages.ts'
import { founded, type Server, server } from '../support/server.ts'

const way = { from: 'b', term: 5 }
const newer: readonly Message[] = [
  preVote({ ...way, last: [1, 2] }),
  preVoteReply(way, false),
  requestVote({ ...way, last: [1, 2], transfer: true }),
  vote(way, false),
  appendEntries({ ...way, prev: [1, 1] }),
  accepted({ ...way, index: 1 }),
  heartbeat(way),
  heartbeatReply(way),
  installSnapshot({ ...way, at: [1, 1] }),
  readIndex({ ...way, id: 1 }),
  readIndexReply({ ...way, id: 1, index: 1 }),
]

function inRole(role: string): Server {
  const a = founded()
  if (role === 'leader') a.lead()
  if (role === 'pre-candidate' || role === 'candidate') a.input((raft) => raft.campaign())
  if (role === 'candidate') a.receive(preVoteReply({ from: 'b', term: 1 }))
  expect(a.raft.role).toBe(role)
  return a
}

describe('§5.1 terms', () => {
  test.each(newer.map((message) => [message.type, message] as const))(
    'a server adopts a higher term from a %s message',
    (_, message) => {
      const a = server({ term: 1 })
      a.receive(message)
      expect(a.raft.term).toBe(5)
      expect(a.disk.hardState.term).toBe(5)
    },
  )

  test.each(['pre-candidate', 'candidate', 'leader'])(
    'a %s with an outdated term reverts to follower immediately',
    (role) => {
      for (const message of newer) {
        // Skip this combination, because an active leader ignores pre-vote requests even if their
        // term is higher (thesis 4.2.3).
        if (role === 'leader' && message.type === 'pre-vote') continue
        const a = inRole(role)
        a.receive(message)
        expect([message.type, a.raft.role, a.raft.term]).toEqual([message.type, 'follower', 5])
      }
    },
  )

  test('a server can vote again in a new term', () => {
    const a = server({ term: 3, votedFor: 'c' })
    a.receive(heartbeat({ from: 'b', term: 4 }))
    expect(a.votedFor).toBe(null)
    expect(a.disk.hardState).toMatchObject({ term: 4, votedFor: null })
  })

  test('a leader keeps its vote when it steps down within the same term', () => {
    const a = founded()
    a.lead()
    const { term } = a.raft
    a.tick(20)
    expect(a.raft.role).not.toBe('leader')
    expect(a.raft.term).toBe(term)
    expect(a.votedFor).toBe('a')
    const [reply] = only(
      a.receive(requestVote({ from: 'b', term, last: [9, 9] })),
      'request-vote-reply',
    )
    expect(reply).toMatchObject({ granted: false })
  })

  test('a server rejects a request with a stale term and replies with its current term', () => {
    const a = founded({ term: 4 })
    const [append] = a.receive(appendEntries({ from: 'b', term: 3, prev: [1, 1] }))
    expect(append).toMatchObject({ type: 'append-entries-reply', accepted: false, term: 4 })
    const [ballot] = a.receive(requestVote({ from: 'b', term: 3, last: [9, 9] }))
    expect(ballot).toMatchObject({ type: 'request-vote-reply', granted: false, term: 4 })
    const [beat] = a.receive(heartbeat({ from: 'b', term: 3, commit: 1 }))
    expect(beat).toMatchObject({ accepted: false, term: 4 })
  })

  test('a server ignores replies and TimeoutNow messages from an earlier term', () => {
    const a = founded({ term: 4 })
    a.lead()
    const before = a.raft.commitIndex
    const late = { from: 'b', term: 4 }
    expect(a.receive(accepted({ ...late, index: 3 }), vote(late), timeoutNow(late))).toEqual([])
    expect(a.raft.commitIndex).toBe(before)
    expect(a.raft.role).toBe('leader')
    expect(a.ignored.slice(-3)).toEqual(Array(3).fill('its term is over'))
  })

  test('a server persists a new term before replying', () => {
    const a = server({ term: 1 }, { slowDisk: true })
    expect(a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1] }))).toEqual([])
    expect(a.disk.hardState.term).toBe(1)
    expect(a.persist()).toMatchObject([{ type: 'append-entries-reply', term: 2 }])
    expect(a.disk.hardState.term).toBe(2)
    a.crash()
    expect(a.raft.term).toBe(2)
  })
})
