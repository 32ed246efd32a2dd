import { describe, expect, test } from 'vitest'
import { Cluster } from '../support/cluster.ts'
import {
  appendEntries,
  heartbeat,
  heartbeatReply,
  only,
  preVote,
  preVoteReply,
  requestVote,
  voters,
} from '../support/messages.ts'
import { diskWith, founded, foundedDisk, server } from '../support/server.ts'

describe('thesis 9.6 preventing disruptions when a server rejoins', () => {
  test('a server holds a pre-vote before an election, without incrementing its term', () => {
    const a = server({ terms: [1] })
    const asked = only(a.tick(10), 'pre-vote')
    expect(asked.map(({ to, term }) => [to, term])).toEqual([
      ['b', 1],
      ['c', 1],
    ])
    expect(asked[0]?.lastLog).toEqual({ term: 1, index: 2 })
    expect(a.raft.role).toBe('pre-candidate')
    expect(a.raft.term).toBe(1)
    expect(a.votedFor).toBe(null)
    expect(a.disk.hardState.term).toBe(1)
  })

  test('initialElectionTickAdvance shortens only the first election timeout', () => {
    const a = server({ terms: [1] }, { initialElectionTickAdvance: 7 })
    expect(a.tick(2)).toEqual([])
    expect(only(a.tick(1), 'pre-vote')).toHaveLength(2)
    a.receive(heartbeat({ from: 'b', term: 2 }))
    expect(only(a.tick(9), 'pre-vote')).toEqual([])
  })

  test('a server increments its term only after winning the pre-vote', () => {
    const a = founded()
    a.tick(10)
    const asked = only(a.receive(preVoteReply({ from: 'b', term: 1 })), 'request-vote')
    expect(asked).toHaveLength(2)
    expect(a.raft.role).toBe('candidate')
    expect(a.raft.term).toBe(2)
  })

  test('a server that loses the pre-vote retries after its election timeout', () => {
    const a = server()
    a.tick(10)
    a.receive(
      preVoteReply({ from: 'b', term: 1 }, false),
      preVoteReply({ from: 'c', term: 1 }, false),
    )
    expect(a.raft.role).toBe('follower')
    expect(a.raft.term).toBe(1)
    expect(a.tick(9)).toEqual([])
    expect(only(a.tick(1), 'pre-vote')).toHaveLength(2)
  })

  test('a server with recent leader contact rejects pre-votes', () => {
    // Give the server a long election timeout, so that it does not campaign during the test.
    const a = founded({ term: 2 }, { random: () => 0.9 })
    a.receive(heartbeat({ from: 'b', term: 2 }))
    a.tick(9)
    expect(a.receive(preVote({ from: 'c', term: 2, last: [9, 9] }))).toMatchObject([
      { granted: false },
    ])
    a.tick(1)
    expect(a.receive(preVote({ from: 'c', term: 2, last: [9, 9] }))).toMatchObject([
      { granted: true },
    ])
  })

  test('a leader rejects pre-votes', () => {
    const a = server()
    a.lead()
    expect(
      only(a.receive(preVote({ from: 'c', term: 2, last: [9, 9] })), 'pre-vote-reply'),
    ).toMatchObject([{ granted: false }])
    expect(a.raft.role).toBe('leader')
  })

  test('a server may grant several pre-votes', () => {
    const a = server()
    expect(a.receive(preVote({ from: 'b', term: 1, last: [1, 1] }))).toMatchObject([
      { granted: true },
    ])
    expect(a.receive(preVote({ from: 'c', term: 1, last: [1, 1] }))).toMatchObject([
      { granted: true },
    ])
    expect(a.votedFor).toBe(null)
  })

  test('a partitioned server that rejoins does not disrupt the cluster', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.isolate('c')
    cluster.tick(100)
    expect(cluster.at('c').raft.role).toBe('pre-candidate')
    expect(cluster.at('c').raft.term).toBe(2)
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.heal()
    cluster.tick(12)
    expect(cluster.at('a').raft.role).toBe('leader')
    expect(cluster.at('a').raft.term).toBe(2)
    expect(cluster.at('c').state).toEqual(['x'])
  })

  test('a server with a stale log loses the pre-vote and does not increment its term', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.isolate('c')
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.heal()
    cluster.crash('a')
    for (let i = 0; i < 10; i++) cluster.at('b').input((raft) => raft.tick())
    cluster.drop()
    cluster.campaign('c')
    cluster.stabilize()
    expect(cluster.at('c').raft.role).toBe('pre-candidate')
    expect(cluster.at('b').raft.term).toBe(2)
    cluster.campaign('b')
    cluster.stabilize()
    expect(cluster.at('b').raft.role).toBe('leader')
    expect(cluster.at('b').raft.term).toBe(3)
  })
})

describe('thesis 4.2.3 disruptive servers', () => {
  test('a follower ignores RequestVote if it recently received a message from the leader', () => {
    const a = founded({ term: 2 })
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1] }))
    a.tick(9)
    expect(a.receive(requestVote({ from: 'c', term: 9, last: [8, 8] }))).toEqual([])
    expect(a.raft.term).toBe(2)
    expect(a.votedFor).toBe(null)
    expect(a.raft.leader).toBe('b')
  })

  test('a follower grants votes again after an election timeout without leader contact', () => {
    const a = founded({ term: 2 }, { random: () => 0.9 })
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1] }))
    a.tick(10)
    expect(
      only(a.receive(requestVote({ from: 'c', term: 9, last: [8, 8] })), 'request-vote-reply'),
    ).toMatchObject([{ granted: true, term: 9 }])
  })

  test('an active leader ignores RequestVote', () => {
    const a = server()
    a.lead()
    expect(a.receive(requestVote({ from: 'c', term: 9, last: [8, 8] }))).toEqual([])
    expect(a.raft.role).toBe('leader')
  })
})

describe('thesis 4.2.3 disruptive servers with a higher term', () => {
  test('a higher-term pre-vote from a removed server does not depose the leader', () => {
    const cluster = new Cluster(['a', 'b', 'c', 'z'], (id) =>
      id === 'z'
        ? { disk: diskWith({ term: 9, terms: [1], members: voters('a', 'b', 'c', 'z') }) }
        : { disk: diskWith({ term: 1, terms: [1], members: voters('a', 'b', 'c') }) },
    )
    cluster.elect('a')
    cluster.tick(50)
    expect(cluster.at('z').raft.term).toBe(9)
    expect([cluster.at('a').raft.role, cluster.at('a').raft.term]).toEqual(['leader', 2])
  })

  test('a member with a higher term triggers an election when it rejoins', () => {
    const cluster = new Cluster(['a', 'b', 'c'], (id) => ({
      disk: foundedDisk(id, { term: id === 'c' ? 9 : 1 }),
    }))
    cluster.cut(['a', 'c'], ['b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.heal()
    cluster.tick(40)
    const leaders = [...cluster.servers.values()].filter(({ raft }) => raft.role === 'leader')
    expect(leaders).toHaveLength(1)
    expect(leaders[0]?.raft.term).toBeGreaterThan(9)
    expect(cluster.at('c').state).toEqual(['x'])
  })
})

describe('thesis 6.2 leaders without a majority', () => {
  test('a leader steps down if a majority does not reply within an election timeout', () => {
    const a = server()
    a.lead()
    // A new leader gets a grace period of one election timeout.
    a.tick(19)
    expect(a.raft.role).toBe('leader')
    a.tick(1)
    expect(a.raft.role).toBe('follower')
    expect(a.raft.leader).toBe(null)
    expect(a.raft.term).toBe(2)
  })

  test('a leader does not step down while a majority keeps replying', () => {
    const a = server()
    a.lead()
    for (let i = 0; i < 10; i++) {
      a.tick(9)
      a.receive(heartbeatReply({ from: 'b', term: 2 }))
    }
    expect(a.raft.role).toBe('leader')
  })

  test('the leader of a single-node cluster always passes the quorum check', () => {
    const cluster = new Cluster(['a'])
    cluster.elect('a')
    cluster.tick(50)
    expect(cluster.at('a').raft.role).toBe('leader')
  })

  test('an isolated leader does not step down if checkQuorum is disabled', () => {
    const a = server({}, { checkQuorum: false })
    a.lead()
    a.tick(100)
    expect(a.raft.role).toBe('leader')
  })
})
