import { describe, expect, test } from 'vitest'
import { Cluster, ofType } from '../support/cluster.ts'
import {
  appendEntries,
  commands,
  heartbeat,
  only,
  preVote,
  preVoteReply,
  requestVote,
  vote,
  voters,
} from '../support/messages.ts'
import { diskWith, founded, server } from '../support/server.ts'

describe('liveness of elections (thesis 9.6, 6.2)', () => {
  test('a stale leader steps down when a reply contains a higher term', () => {
    const a = server({ term: 2 })
    a.lead()
    const b = server({ term: 9 }, { id: 'b' })
    const [refusal] = b.receive(heartbeat({ from: 'a', to: 'b', term: 3 }))
    a.receive(refusal!)
    expect([a.raft.role, a.raft.term]).toEqual(['follower', 9])
  })

  test('the server with the longer log is elected even if another server has a higher term', () => {
    const cluster = new Cluster(['a', 'b', 'c'], (id) => ({
      disk: diskWith(
        id === 'a' ? { term: 5, terms: [4, 4, 4] } : { term: 8, terms: id === 'b' ? [4] : [] },
      ),
    }))
    cluster.crash('c')
    cluster.tick(60)
    const leaders = [...cluster.servers.values()].filter(({ raft }) => raft.role === 'leader')
    expect(leaders.map(({ id }) => id)).toEqual(['a'])
  })

  test("a pre-vote rejection includes the voter's current term", () => {
    const a = server({ term: 8, terms: [4] })
    const [reply] = a.receive(preVote({ from: 'b', term: 5, last: [1, 1] }))
    expect(reply).toMatchObject({ granted: false, term: 8 })
  })

  test('starting a pre-vote clears the known leader but does not change the term', () => {
    const a = server({ term: 3 })
    a.receive(heartbeat({ from: 'b', term: 3 }))
    a.tick(10)
    expect([a.raft.role, a.raft.leader, a.raft.term]).toEqual(['pre-candidate', null, 3])
  })

  test('pre-votes and real votes are counted separately', () => {
    const a = founded()
    a.tick(10)
    a.receive(vote({ from: 'b', term: 1 }), vote({ from: 'c', term: 1 }))
    expect(a.raft.role).toBe('pre-candidate')
    a.receive(preVoteReply({ from: 'b', term: 1 }))
    expect(a.raft.role).toBe('candidate')
    a.receive(preVoteReply({ from: 'c', term: 2 }), preVoteReply({ from: 'b', term: 1 }))
    expect(a.raft.role).toBe('candidate')
  })

  test("granting a pre-vote does not change the voter's term", () => {
    const a = server({ term: 3 })
    expect(a.receive(preVote({ from: 'b', term: 3, last: [1, 1] }))).toMatchObject([
      { granted: true, term: 3 },
    ])
    expect(a.raft.term).toBe(3)
  })

  test('granting a pre-vote does not reset the election timer', () => {
    const a = founded()
    for (let tick = 1; tick < 10; tick++) {
      a.receive(preVote({ from: 'b', term: 1, last: [9, 9] }))
      a.tick()
    }
    expect(a.raft.role).toBe('follower')
    a.tick()
    expect(a.raft.role).toBe('pre-candidate')
  })

  test("a pre-vote is rejected if the candidate's log is behind", () => {
    const a = server({ terms: [1, 1] })
    expect(a.receive(preVote({ from: 'b', term: 1, last: [1, 2] }))).toMatchObject([
      { granted: false },
    ])
  })

  test('a leader that can reach only a minority is replaced', () => {
    const cluster = new Cluster(['l', 'b', 'c', 'd', 'e'])
    cluster.elect('l')
    // Leader l can reach only b, while b, c, d and e are fully connected.
    cluster.cut(['l', 'c'], ['l', 'd'], ['l', 'e'])
    cluster.tick(60)
    const leaders = [...cluster.servers.values()].filter(({ raft }) => raft.role === 'leader')
    expect(leaders).toHaveLength(1)
    expect(leaders[0]?.id).not.toBe('l')
    cluster.propose(leaders[0]!.id, 'x')
    cluster.tick(2)
    expect(cluster.at('e').state).toEqual(['x'])
  })

  test('a leader steps down if it can send but not receive messages', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.cutOneWay('b', 'a')
    cluster.cutOneWay('c', 'a')
    cluster.tick(60)
    expect(cluster.at('a').raft.role).not.toBe('leader')
    expect(['b', 'c'].map((id) => cluster.at(id).raft.role)).toContain('leader')
  })

  test('a server that steps down without a term change keeps its vote', () => {
    const a = founded()
    a.lead()
    a.tick(20)
    a.crash()
    expect(a.receive(requestVote({ from: 'b', term: 2, last: [9, 9] }))).toMatchObject([
      { granted: false },
    ])
  })

  test('a new leader does not step down during its first election timeout', () => {
    const a = server()
    a.tick(9)
    a.lead()
    a.tick(10)
    expect(a.raft.role).toBe('leader')
  })
})

describe('safety of elections (§5.2, §5.4.1)', () => {
  test('term and vote are written atomically', () => {
    const a = server({}, { slowDisk: true })
    a.receive(requestVote({ from: 'b', term: 2, last: [1, 1] }))
    expect(a.writing?.hardState).toMatchObject({ term: 2, votedFor: 'b' })
  })

  test('completing an unrelated disk write does not send an unpersisted vote', () => {
    const a = server({}, { slowDisk: true, checkQuorum: false })
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2) }))
    a.receive(requestVote({ from: 'c', term: 3, last: [2, 2] }))
    expect(only(a.persist(), 'request-vote-reply')).toEqual([])
    expect(a.disk.hardState.term).toBe(2)
    expect(only(a.persist(), 'request-vote-reply')).toMatchObject([{ granted: true, term: 3 }])
    expect(a.disk.hardState).toMatchObject({ term: 3, votedFor: 'c' })
  })

  test('a vote is persisted even if nothing else changed', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    a.receive(requestVote({ from: 'b', term: 2, last: [1, 1] }))
    expect(a.writing?.hardState).toMatchObject({ term: 2, votedFor: 'b' })
    expect(a.persist()).toMatchObject([{ granted: true }])
  })

  test("a candidate's own vote counts only once it is durable", () => {
    const a = server({ members: voters('a', 'b') }, { slowDisk: true, preVote: false })
    a.tick(10)
    a.receive(vote({ from: 'b', term: 2 }))
    expect(a.raft.role).toBe('candidate')
    a.persist()
    expect(a.raft.role).toBe('leader')
  })

  test('a candidate does not count its own vote from a previous term', () => {
    const a = founded({ members: voters('a', 'b', 'c') }, { slowDisk: true, preVote: false })
    a.tick(10)
    expect(a.raft.term).toBe(2)
    a.input((raft) => raft.campaign())
    expect(a.raft.term).toBe(3)
    a.receive(vote({ from: 'b', term: 3 }))
    a.persist()
    expect(a.disk.hardState.term).toBe(2)
    expect(a.raft.role).toBe('candidate')
    a.persist()
    expect(a.raft.role).toBe('leader')
  })

  test('a candidate that stepped down is not elected when its pending disk write completes', () => {
    const a = founded({}, { slowDisk: true, preVote: false })
    a.tick(10)
    a.receive(heartbeat({ from: 'b', term: 2 }))
    a.persist()
    expect(a.raft.role).toBe('follower')
  })

  test('a duplicate vote counts once', () => {
    const a = founded({ members: voters('a', 'b', 'c', 'd', 'e') }, { preVote: false })
    a.tick(10)
    a.receive(vote({ from: 'b', term: 2 }), vote({ from: 'b', term: 2 }))
    expect(a.raft.role).toBe('candidate')
    a.receive(vote({ from: 'c', term: 2 }))
    expect(a.raft.role).toBe('leader')
  })

  test("only a voter's first reply counts", () => {
    const a = founded({}, { preVote: false })
    a.tick(10)
    a.receive(vote({ from: 'b', term: 2 }, false), vote({ from: 'b', term: 2 }))
    expect(a.raft.role).toBe('candidate')
  })

  test('votes of learners and non-members do not count', () => {
    const members = { ...voters('a', 'b', 'c', 'l'), voters: ['a', 'b', 'c'], learners: ['l'] }
    const a = founded({ members }, { preVote: false })
    a.tick(10)
    a.receive(vote({ from: 'l', term: 2 }), vote({ from: 'z', term: 2 }))
    expect(a.raft.role).toBe('candidate')
    expect(a.ignored).toEqual(['only voters have a vote', 'only voters have a vote'])
  })

  test('a rejection never counts as a granted vote, regardless of its term', () => {
    const a = founded({}, { preVote: false })
    a.tick(10)
    a.receive(vote({ from: 'b', term: 2 }, false))
    expect(a.raft.role).toBe('candidate')
    a.receive(vote({ from: 'c', term: 5 }, false))
    expect([a.raft.role, a.raft.term]).toEqual(['follower', 5])
  })

  test('a learner responds to vote requests', () => {
    const members = { ...voters('a', 'b', 'c'), voters: ['b', 'c'], learners: ['a'] }
    const a = founded({ members })
    expect(a.receive(preVote({ from: 'b', term: 1, last: [1, 2] }))).toMatchObject([
      { granted: true },
    ])
    expect(a.receive(requestVote({ from: 'b', term: 2, last: [1, 2] }))).toMatchObject([
      { granted: true },
    ])
  })

  test('a candidate that crashes before persisting its term sends no RequestVote', () => {
    const cluster = new Cluster(['a', 'b', 'c'], { preVote: false })
    cluster.at('a').slowDisk = true
    cluster.campaign('a')
    expect(cluster.at('a').raft.term).toBe(2)
    expect(cluster.network.filter(ofType('request-vote'))).toEqual([])
    cluster.at('a').slowDisk = false
    cluster.restart('a')
    expect(cluster.at('a').raft.term).toBe(1)
    cluster.campaign('a')
    cluster.stabilize()
    expect([cluster.at('a').raft.role, cluster.at('a').raft.term]).toEqual(['leader', 2])
  })
})
