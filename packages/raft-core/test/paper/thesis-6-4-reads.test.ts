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
import { founded, type Server, server } from '../support/server.ts'

/** Creates a leader in term 2 that has committed its initial no-op entry at index 2. */
function leader(options = {}): Server {
  const a = server({}, options)
  a.found()
  a.takeSent()
  return a
}

describe('thesis 6.4 read-only queries', () => {
  test('a leader delays reads until it has committed an entry in its own term', () => {
    const a = founded()
    a.lead()
    a.readIndex(7)
    expect(only(a.takeSent(), 'heartbeat')).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2 }), heartbeatReply({ from: 'c', term: 2 }))
    expect(a.reads).toEqual([])
    const sent = only(a.receive(accepted({ from: 'b', term: 2, index: 3 })), 'heartbeat')
    a.receive(heartbeatReply({ from: 'b', term: 2, round: sent[0]!.round }))
    expect(a.reads).toEqual([{ id: 7, index: 3 }])
  })

  test('the read index is the commit index at the time the read arrived', () => {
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

  test('an AppendEntries reply also confirms leadership for a pending read', () => {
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
      // Send the follower's read with an old term, to force a heartbeat round. With the current
      // term, the leader would reply immediately.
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

  test('a read waits for replies to a heartbeat that was sent after the read arrived', () => {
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

  test('if a heartbeat is lost, a pending read completes after the next heartbeat', () => {
    const a = leader()
    a.readIndex(1)
    a.takeSent()
    const [again] = only(a.tick(), 'heartbeat')
    expect(again?.round).toBe(1)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test('a heartbeat reply from a non-voter does not count towards the read quorum', () => {
    const a = leader()
    a.readIndex(1)
    a.receive(heartbeatReply({ from: 'z', term: 2, round: 1 }))
    expect(a.reads).toEqual([])
  })

  test('a reply to a heartbeat that was never sent does not count towards the read quorum', () => {
    const a = leader()
    a.readIndex(1)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 99 }))
    expect(a.reads).toEqual([])
    a.readIndex(2)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test('a single-node cluster serves reads without heartbeats', () => {
    const a = server({ members: voters('a') })
    a.tick(10)
    a.readIndex(1)
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test('a follower requests the read index from the leader', () => {
    const a = server({ term: 2 })
    a.receive(heartbeat({ from: 'b', term: 2 }))
    a.readIndex(4)
    expect(a.takeSent()).toMatchObject([{ type: 'read-index', to: 'b', id: 4 }])
    a.receive(readIndexReply({ from: 'b', term: 2, id: 4, index: 9 }))
    expect(a.reads).toEqual([{ id: 4, index: 9 }])
  })

  test('a read fails immediately if no leader is known', () => {
    const a = server()
    a.readIndex(4)
    expect(a.reads).toEqual([{ id: 4, index: -1 }])
    expect(a.receive(readIndex({ from: 'c', term: 1, id: 5 }))).toMatchObject([
      { type: 'read-index-reply', to: 'c', id: 5, index: -1 },
    ])
  })

  test('all pending reads fail when the leader steps down', () => {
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

  test('a read on a follower sees all previously acknowledged writes', () => {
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

  test("with three voters, the leader responds to a follower's read without sending heartbeats", () => {
    expect(leader().receive(request('c'))).toEqual([
      { type: 'read-index-reply', from: 'a', to: 'c', term: 2, id: 9, index: 2 },
    ])
  })

  test('the leader does not respond until it has committed an entry in its own term', () => {
    const a = founded()
    a.lead()
    expect(a.receive(request('c'))).toEqual([])
  })

  test("a follower's ReadIndex request does not confirm leadership for other reads", () => {
    const a = leader()
    a.readIndex(1)
    a.receive(request('c'))
    expect(a.reads).toEqual([])
  })

  test('a read request from an earlier term does not confirm the leadership', () => {
    // Only a request from the leader's own term shows that its sender follows this leader.
    const a = leader()
    const sent = a.receive(readIndex({ from: 'c', term: 1, id: 9 }))
    expect(only(sent, 'read-index-reply')).toEqual([])
    const { round } = only(sent, 'heartbeat')[0]!
    const confirmed = a.receive(heartbeatReply({ from: 'b', term: 2, round }))
    expect(only(confirmed, 'read-index-reply')).toMatchObject([{ to: 'c', id: 9, index: 2 }])
  })

  test('a read request with a higher term is rejected', () => {
    const sent = leader().receive(readIndex({ from: 'c', term: 3, id: 9 }))
    expect(only(sent, 'read-index-reply')).toMatchObject([{ index: -1 }])
  })

  test('follower reads require a heartbeat round in a five-voter cluster', () => {
    const a = server({ members: voters('a', 'b', 'c', 'd', 'e') })
    a.found()
    expect(a.raft.commitIndex).toBe(2)
    const sent = a.receive(request('b'), request('b'), request('c'))
    expect(only(sent, 'read-index-reply')).toEqual([])
  })

  test.each([
    { name: 'the follower is a learner', demoted: ['c'], from: 'c' },
    { name: 'the leader is no longer a voter', demoted: ['a'], from: 'c' },
    { name: 'the leader and the follower are both being demoted', demoted: ['a', 'c'], from: 'c' },
  ])("a follower's read needs a heartbeat round if $name", ({ demoted, from }) => {
    const a = leader()
    const changes = demoted.map((id) => ({ type: 'demote-voter', id }) as const)
    expect(a.input((raft) => raft.changeMembership(changes, null))).toEqual({ index: 3 })
    a.takeSent()
    const sent = a.receive(request(from))
    expect(only(sent, 'read-index-reply')).toEqual([])
    expect(only(sent, 'heartbeat')).toHaveLength(2)
  })

  test("during joint consensus, a follower's read also needs a majority of the old voters", () => {
    const a = server({ members: voters('a', 'b', 'c', 'd', 'e') })
    a.found()
    const changes = ['d', 'e'].map((id) => ({ type: 'demote-voter', id }) as const)
    expect(a.input((raft) => raft.changeMembership(changes, null))).toEqual({ index: 3 })
    expect(only(a.receive(request('b')), 'read-index-reply')).toEqual([])
  })
})
