import { describe, expect, test } from 'vitest'
import type { Message } from '../../src/messages.ts'
import { Cluster, ofType, to } from '../support/cluster.ts'
import { accepted, heartbeat, preVote, requestVote, vote, voters } from '../support/messages.ts'
import { diskWith, Server } from '../support/server.ts'

const membership = voters('a', 'b', 'c')
const isGranted = (replies: readonly Message[]): boolean =>
  replies.some((reply) => 'granted' in reply && reply.granted)

/** Elects a, whose first entry reaches only b. */
function electWithoutCommit(): Cluster {
  const cluster = new Cluster(['a', 'b', 'c'])
  cluster.campaign('a')
  while (cluster.at('a').raft.role !== 'leader') cluster.deliver()
  cluster.isolate('c')
  cluster.stabilize()
  return cluster
}

function founded(): Cluster {
  const cluster = new Cluster(['a', 'b', 'c'])
  cluster.elect('a')
  return cluster
}

describe('a founding node', () => {
  test('needs the votes of all initial members', () => {
    const a = new Server({ membership, preVote: false })
    a.input((raft) => raft.campaign())
    a.receive(vote({ from: 'b', term: 2 }))
    expect(a.raft.role).toBe('candidate')
    a.receive(vote({ from: 'c', term: 2 }))
    expect(a.raft.role).toBe('leader')
  })

  test('commits, and accepts commands, only once all initial members have its entry', () => {
    const a = electWithoutCommit().at('a')
    expect([a.raft.commitIndex, a.propose('x').accepted]).toEqual([1, 0])
    a.receive(accepted({ from: 'c', term: 2, index: 2 }))
    expect([a.raft.commitIndex, a.propose('x').accepted]).toEqual([2, 1])
  })

  test('expects no data of its followers', () => {
    const sent = electWithoutCommit().at('a').tick()
    expect(sent.filter(to('c'))).not.toEqual([])
    expect(sent.filter((message) => 'expectsData' in message)).toEqual([])
  })
})

describe.each([preVote, requestVote])('a vote (%#)', (request) => {
  const { voters: initialVoters } = membership
  const CANDIDATES = {
    'an empty candidate': { ...request({ from: 'b', term: 5, last: [1, 1] }) },
    'a candidate with an uncommitted id': {
      ...request({ from: 'b', term: 5, last: [4, 9] }),
      initialVoters,
    },
    'a member of a founded cluster': {
      ...request({ from: 'b', term: 5, last: [2, 2] }),
      clusterId: 1,
    },
    'a member of a cluster without an id': request({ from: 'b', term: 5, last: [2, 2] }),
  }

  test.each([
    ['an empty candidate', true],
    ['a candidate with an uncommitted id', true],
    ['a member of a founded cluster', false],
    ['a member of a cluster without an id', false],
  ] as const)('of an empty node for %s is granted: %s', (candidate, expected) => {
    expect(isGranted(new Server({ membership }).receive(CANDIDATES[candidate]))).toBe(expected)
  })

  test('of an empty node that trusts its storage is granted to a member of a founded cluster', () => {
    const a = new Server({ membership, foundsWithMajority: true })
    expect(isGranted(a.receive(CANDIDATES['a member of a founded cluster']))).toBe(true)
  })

  test.each([
    [[2, 2], false],
    [[2, 3], true],
    [[3, 2], true],
  ] as const)(
    'of a founded member for a founding candidate at %j is granted: %s',
    (last, expected) => {
      const a = new Server({ disk: diskWith({ terms: [2], commit: 2 }) })
      const message = { ...request({ from: 'b', term: 5, last }), initialVoters }
      expect(isGranted(a.receive(message))).toBe(expected)
    },
  )
})

test('a leader expects data of voters, of voters that are being demoted, and of learners that have replied', () => {
  const cluster = founded()
  const expecting = (id: string) =>
    cluster
      .at(id)
      .tick()
      .filter(ofType('heartbeat'))
      .filter((message) => 'expectsData' in message)
      .map((message) => message.to)
  const addLearner = (id: string) => {
    cluster
      .at('a')
      .input((raft) =>
        raft.changeMembership([{ type: 'add-learner', peer: { id, address: id } }], null),
      )
    cluster.stabilize()
  }
  cluster.servers.set('d', new Server({ id: 'd' }))
  addLearner('d')
  addLearner('e')
  cluster.tick(2)
  expect(expecting('a')).toEqual(['b', 'c', 'd'])

  cluster.isolate('c')
  cluster.isolate('d')
  cluster.elect('b')
  cluster.at('b').input((raft) => raft.changeMembership([{ type: 'demote-voter', id: 'c' }], null))
  expect(expecting('b')).toEqual(['a', 'c'])
})

test("a node that has another leader's first entry neither stops nor commits that entry", () => {
  const b = electWithoutCommit().at('b')
  b.receive({ ...heartbeat({ from: 'c', to: 'b', term: 3 }), clusterId: 7, expectsData: true })
  expect([b.raft.leader, b.raft.commitIndex]).toEqual(['c', 1])
})

test('a leader resends its first entry if a restart has replaced it with a mistyped list', () => {
  const cluster = new Cluster(['a', 'b', 'c'], (id) => ({
    maxMessageBytes: 1,
    membership: id === 'c' ? voters('a', 'c', 'x') : membership,
  }))
  const a = cluster.at('a')
  cluster.campaign('a')
  while (a.raft.role !== 'leader' || a.peer('c').matchIndex === 0) cluster.deliver()
  expect(a.peer('c').matchIndex).toBe(1)
  cluster.crash('c')
  cluster.restart('c')
  cluster.tick(5)
  expect([a.raft.commitIndex, cluster.at('c').raft.membership]).toEqual([2, membership])
})
