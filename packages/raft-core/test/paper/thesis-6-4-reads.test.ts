import { describe, expect, test } from 'vitest'
import { Cluster, ofType, to } from '../support/cluster.ts'
import {
  accepted,
  heartbeat,
  heartbeatReply,
  only,
  readIndex,
  readIndexReply,
  voters,
} from '../support/messages.ts'
import { type Server, server } from '../support/server.ts'

/** Creates a leader in term 2 that has committed its initial no-op entry at index 2. */
function leader(options = {}): Server {
  const a = server({}, options)
  a.lead()
  a.receive(accepted({ from: 'b', term: 2, index: 2 }))
  a.takeSent()
  return a
}

describe('thesis 6.4 read-only queries', () => {
  test('a leader waits until an entry from its own term is committed', () => {
    const a = server({ terms: [1], commit: 1 })
    a.lead()
    a.readIndex(7)
    expect(only(a.takeSent(), 'heartbeat')).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2 }), heartbeatReply({ from: 'c', term: 2 }))
    expect(a.reads).toEqual([])
    const sent = only(a.receive(accepted({ from: 'b', term: 2, index: 3 })), 'heartbeat')
    a.receive(heartbeatReply({ from: 'b', term: 2, round: sent[0]!.round }))
    expect(a.reads).toEqual([{ id: 7, index: 3 }])
  })

  test('the leader returns its commit index as the read index once a majority acknowledges a heartbeat', () => {
    const a = leader()
    a.readIndex(7)
    const sent = only(a.takeSent(), 'heartbeat')
    expect(sent.map((message) => [message.to, message.round])).toEqual([
      ['b', 1],
      ['c', 1],
    ])
    a.propose('x')
    a.receive(accepted({ from: 'c', term: 2, index: 3, round: 0 }))
    expect(a.raft.commitIndex).toBe(3)
    expect(a.reads).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([{ id: 7, index: 2 }])
  })

  test('a reply to AppendEntries confirms leadership like a heartbeat reply', () => {
    const a = leader()
    a.readIndex(7)
    a.propose('x')
    const [append] = only(a.takeSent(), 'append-entries')
    expect(append?.round).toBe(1)
    a.receive(accepted({ from: 'b', term: 2, index: 3, round: 1 }))
    expect(a.reads).toEqual([{ id: 7, index: 2 }])
  })

  test('pending reads share one heartbeat round', () => {
    const a = leader()
    const sent = a.input((raft) => {
      raft.readIndex(1)
      raft.readIndex(2)
      // Use an old term so that this follower's read also has to wait for the heartbeats. The
      // leader would respond immediately to a request with the current term.
      raft.step(readIndex({ from: 'c', term: 1, id: 3 }))
    })
    expect(sent).toBe(undefined)
    expect(only(a.takeSent(), 'heartbeat')).toHaveLength(2)
    const answered = a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([
      { id: 1, index: 2 },
      { id: 2, index: 2 },
    ])
    expect(only(answered, 'read-index-reply')).toMatchObject([{ to: 'c', id: 3, index: 2 }])
  })

  test('a heartbeat sent before a read arrived does not confirm that read', () => {
    const a = leader()
    a.readIndex(1)
    a.readIndex(2)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
    a.receive(heartbeatReply({ from: 'c', term: 2, round: 2 }))
    expect(a.reads).toEqual([
      { id: 1, index: 2 },
      { id: 2, index: 2 },
    ])
  })

  test('the next heartbeat confirms a read if the previous heartbeat was lost', () => {
    const a = leader()
    a.readIndex(1)
    a.takeSent()
    const [again] = only(a.tick(), 'heartbeat')
    expect(again?.round).toBe(1)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test('learner replies do not confirm a read', () => {
    const a = leader()
    a.readIndex(1)
    a.receive(heartbeatReply({ from: 'z', term: 2, round: 1 }))
    expect(a.reads).toEqual([])
  })

  test('a reply to an unknown heartbeat round does not confirm a read', () => {
    const a = leader()
    a.readIndex(1)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 99 }))
    expect(a.reads).toEqual([])
    a.readIndex(2)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test('a sole voter needs no heartbeat round', () => {
    const a = server({ members: voters('a') })
    a.tick(10)
    a.readIndex(1)
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test('a follower gets a read index from the leader and waits until that index is applied', () => {
    const a = server({ term: 2 })
    a.receive(heartbeat({ from: 'b', term: 2 }))
    a.readIndex(4)
    expect(a.takeSent()).toMatchObject([{ type: 'read-index', to: 'b', id: 4 }])
    a.receive(readIndexReply({ from: 'b', term: 2, id: 4, index: 9 }))
    expect(a.reads).toEqual([{ id: 4, index: 9 }])
  })

  test('a server without a leader fails the read immediately', () => {
    const a = server()
    a.readIndex(4)
    expect(a.reads).toEqual([{ id: 4, index: -1 }])
    expect(a.receive(readIndex({ from: 'c', term: 1, id: 5 }))).toMatchObject([
      { type: 'read-index-reply', to: 'c', id: 5, index: -1 },
    ])
  })

  test('when leadership ends, all pending reads fail', () => {
    const a = server({ terms: [1] })
    a.lead()
    a.readIndex(1)
    a.receive(readIndex({ from: 'c', term: 2, id: 2 }))
    const left = a.receive(heartbeat({ from: 'b', term: 3 }))
    expect(a.reads).toEqual([{ id: 1, index: -1 }])
    expect(only(left, 'read-index-reply')).toMatchObject([{ to: 'c', id: 2, index: -1 }])
  })

  test('a stale leader never serves a read', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.isolate('a')
    cluster.elect('b')
    cluster.propose('b', 'newer')
    cluster.stabilize()
    cluster.at('a').readIndex(1)
    cluster.tick(8)
    expect(cluster.at('a').reads).toEqual([])
    cluster.heal()
    cluster.tick(2)
    expect(cluster.at('a').reads).toEqual([{ id: 1, index: -1 }])
  })

  test('a read on any server sees all previously acknowledged writes', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'x')
    cluster.deliver(ofType('append-entries'))
    cluster.deliver((message) => to('a')(message))
    expect(cluster.at('a').state).toEqual(['x'])
    cluster.drop()
    cluster.at('c').readIndex(1)
    cluster.stabilize()
    expect(cluster.at('c').reads).toEqual([{ id: 1, index: cluster.at('a').raft.commitIndex }])
  })
})

describe('follower reads in one round trip', () => {
  const request = (from: string, id = 9) => readIndex({ from, term: 2, id })

  test('the leader replies immediately if it forms a quorum with the follower', () => {
    expect(leader().receive(request('c'))).toEqual([
      { type: 'read-index-reply', from: 'a', to: 'c', term: 2, id: 9, index: 2 },
    ])
  })

  test('the leader does not reply before an entry from its own term is committed', () => {
    const a = server()
    a.lead()
    expect(a.receive(request('c'))).toEqual([])
  })

  test("a follower's request does not confirm the leader's own pending read", () => {
    const a = leader()
    a.readIndex(1)
    a.receive(request('c'))
    expect(a.reads).toEqual([])
  })

  test('a request from a later term makes the leader step down and reject the read', () => {
    const sent = leader().receive(readIndex({ from: 'c', term: 3, id: 9 }))
    expect(only(sent, 'read-index-reply')).toMatchObject([{ index: -1 }])
  })

  test('requests from different followers do not add up to a quorum of five voters', () => {
    const a = server({ members: voters('a', 'b', 'c', 'd', 'e') })
    a.lead()
    a.receive(...['b', 'c'].map((from) => accepted({ from, term: 2, index: 2 })))
    expect(a.raft.commitIndex).toBe(2)
    const sent = a.receive(request('b'), request('b'), request('c'))
    expect(only(sent, 'read-index-reply')).toEqual([])
  })

  test.each([
    { name: 'the follower is a learner', demoted: ['c'], from: 'c' },
    { name: 'the leader is no longer a voter', demoted: ['a'], from: 'c' },
    { name: 'the pair is a majority of only the old voters', demoted: ['a', 'c'], from: 'c' },
  ])('a heartbeat round is required if $name', ({ demoted, from }) => {
    const a = leader()
    const changes = demoted.map((id) => ({ type: 'demote-voter', id }) as const)
    expect(a.input((raft) => raft.changeMembership(changes, null))).toEqual({ index: 3 })
    a.takeSent()
    const sent = a.receive(request(from))
    expect(only(sent, 'read-index-reply')).toEqual([])
    expect(only(sent, 'heartbeat')).toHaveLength(2)
  })

  test('a heartbeat round is required if the pair is a majority of only the new voters', () => {
    const a = server({ members: voters('a', 'b', 'c', 'd', 'e') })
    a.lead()
    a.receive(...['b', 'c'].map((from) => accepted({ from, term: 2, index: 2 })))
    const changes = ['d', 'e'].map((id) => ({ type: 'demote-voter', id }) as const)
    expect(a.input((raft) => raft.changeMembership(changes, null))).toEqual({ index: 3 })
    expect(only(a.receive(request('b')), 'read-index-reply')).toEqual([])
  })
})
