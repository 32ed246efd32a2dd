import { describe, expect, test } from 'vitest'
import { Cluster, from, ofType, to } from '../support/cluster.ts'
import {
  heartbeat,
  accepted,
  heartbeatReply,
  only,
  requestVote,
  timeoutNow,
  voters,
} from '../support/messages.ts'
import { type Server, server } from '../support/server.ts'

function leader(options = {}): Server {
  const a = server({}, options)
  a.found()
  a.takeSent()
  return a
}

describe('thesis 3.10 leadership transfer', () => {
  test('transfers leadership without waiting for an election timeout', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    expect(cluster.at('a').input((raft) => raft.transferLeadership('c'))).toBe('c')
    cluster.stabilize()
    expect(cluster.at('c').raft.role).toBe('leader')
    expect(cluster.at('a').raft.leader).toBe('c')
  })

  test('selects the most up-to-date voter by default', () => {
    const a = leader()
    a.propose('x')
    a.receive(accepted({ from: 'c', term: 2, index: 3 }))
    expect(a.input((raft) => raft.transferLeadership(null))).toBe('c')
  })

  test('brings the target up to date before transferring leadership', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.cut(['a', 'c'])
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.heal()
    cluster.at('a').input((raft) => raft.transferLeadership('c'))
    cluster.collect()
    expect(cluster.network.filter(ofType('timeout-now'))).toEqual([])
    cluster.tick(2)
    expect(cluster.at('c').raft.role).toBe('leader')
    expect(cluster.at('c').state).toEqual(['x'])
  })

  test('rejects commands during a leadership transfer', () => {
    const a = leader()
    a.input((raft) => raft.transferLeadership('c'))
    expect(a.propose('x')).toMatchObject({ accepted: 0, why: 'leadership is being handed over' })
  })

  test('aborts a leadership transfer after an election timeout and accepts commands again', () => {
    const a = leader({ electionTicks: 5 })
    expect(a.input((raft) => raft.transferLeadership('b'))).toBe('b')
    for (let i = 0; i < 5; i++) {
      expect(a.raft.transferring).toBe(true)
      a.receive(heartbeatReply({ from: 'b', term: 2 }))
      a.tick()
    }
    expect(a.raft.transferring).toBe(false)
    expect(a.propose('x')).toMatchObject({ accepted: 1, why: null })
  })

  test('the leader sends TimeoutNow only once per leadership transfer', () => {
    const a = leader()
    a.propose('x')
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    a.input((raft) => raft.transferLeadership('b'))
    expect(only(a.takeSent(), 'timeout-now')).toHaveLength(1)
    // Another follower catches up during the transfer.
    const left = a.receive(accepted({ from: 'c', term: 2, index: 3 }))
    expect(only(left, 'timeout-now')).toEqual([])
    expect(only(a.tick(), 'timeout-now')).toEqual([])
  })

  test.each([
    ['itself', 'a'],
    ['a learner', 'l'],
    ['a stranger', 'z'],
  ])('a leader cannot transfer leadership to %s', (_, successor) => {
    const members = { ...voters('a', 'b', 'c', 'l'), voters: ['a', 'b', 'c'], learners: ['l'] }
    const a = server({ members })
    a.lead()
    expect(a.input((raft) => raft.transferLeadership(successor))).toBe(null)
    expect(a.raft.transferring).toBe(false)
  })

  test('only the leader can start a leadership transfer', () => {
    expect(server().input((raft) => raft.transferLeadership('b'))).toBe(null)
  })

  test('TimeoutNow starts an election immediately, without a pre-vote', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.at('c').input((raft) => raft.step(timeoutNow({ from: 'a', to: 'c', term: 2 })))
    cluster.collect()
    expect(cluster.at('c').raft.role).toBe('candidate')
    expect(cluster.network.filter(ofType('request-vote'))).toMatchObject([
      { transfer: true },
      { transfer: true },
    ])
  })

  test('a follower with an active leader ignores RequestVote, except during a leadership transfer', () => {
    const a = server({ term: 2 })
    a.receive(heartbeat({ from: 'b', to: 'a', term: 2, commit: 1 }))
    expect(a.receive(requestVote({ from: 'c', term: 3, last: [1, 1] }))).toEqual([])
    expect(a.raft.term).toBe(2)
    expect(
      a.receive(requestVote({ from: 'c', term: 3, last: [1, 1], transfer: true })),
    ).toMatchObject([{ granted: true }])
  })

  test('a TimeoutNow from an earlier term is ignored', () => {
    const a = server({ term: 3 })
    expect(a.receive(timeoutNow({ from: 'b', term: 2 }))).toEqual([])
    expect(a.raft.role).toBe('follower')
  })

  test('a learner ignores TimeoutNow', () => {
    const a = server({ members: voters('b', 'c') })
    a.receive(timeoutNow({ from: 'b', term: 1 }))
    expect(a.raft.role).toBe('follower')
  })

  test('a leadership transfer can be retried if TimeoutNow is lost', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.at('a').input((raft) => raft.transferLeadership('b'))
    expect(cluster.drop(ofType('timeout-now'))).toBe(1)
    cluster.tick(10)
    expect(cluster.at('a').raft.role).toBe('leader')
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.at('a').input((raft) => raft.transferLeadership('b'))
    cluster.stabilize()
    expect(cluster.at('b').raft.role).toBe('leader')
  })

  test('a re-elected leader does not resume its earlier leadership transfer', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.at('a').input((raft) => raft.transferLeadership('b'))
    cluster.drop(ofType('timeout-now'))
    cluster.elect('c')
    cluster.elect('a')
    expect(cluster.at('a').raft.transferring).toBe(false)
    cluster.propose('a', 'x')
    cluster.deliver((message) => from('a')(message) && to('b')(message))
    cluster.stabilize()
    expect(cluster.at('a').state).toEqual(['x'])
  })
})
