import { describe, expect, test } from 'vitest'
import { Cluster } from './support/cluster.ts'
import { heartbeat, preVote, requestVote } from './support/messages.ts'
import { founded, server } from './support/server.ts'

/** Creates a follower that just received a message from b, the leader of term 2. */
function follower() {
  const a = founded({ term: 2 })
  a.receive(heartbeat({ from: 'b', term: 2 }))
  return a
}

describe('a follower that forgets its leader', () => {
  test('a follower can vote immediately after forgetLeader()', () => {
    const a = follower()
    expect(a.receive(preVote({ from: 'c', term: 2, last: [2, 5] }))).toMatchObject([
      { granted: false },
    ])
    expect(a.input((raft) => raft.forgetLeader())).toBe(true)
    expect([a.raft.term, a.raft.leader, a.raft.role]).toEqual([2, null, 'follower'])
    expect(a.receive(preVote({ from: 'c', term: 2, last: [2, 5] }))).toMatchObject([
      { granted: true },
    ])
    expect(a.receive(requestVote({ from: 'c', term: 3, last: [2, 5] }))).toMatchObject([
      { granted: true },
    ])
  })

  test('does not campaign before its election timeout', () => {
    const a = follower()
    a.tick(4)
    a.input((raft) => raft.forgetLeader())
    a.tick(5)
    expect(a.raft.role).toBe('follower')
    a.tick(1)
    expect(a.raft.role).toBe('pre-candidate')
  })

  test('follows the leader again when the leader sends another message', () => {
    const a = follower()
    a.input((raft) => raft.forgetLeader())
    a.receive(heartbeat({ from: 'b', term: 2 }))
    expect(a.raft.leader).toBe('b')
    expect(a.receive(requestVote({ from: 'c', term: 3, last: [2, 5] }))).toEqual([])
  })

  test('forgetLeader() lets another follower win an election without waiting for a timeout', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.isolate('a')
    cluster.campaign('b')
    cluster.stabilize()
    expect(cluster.at('b').raft.role).toBe('pre-candidate')
    cluster.at('c').input((raft) => raft.forgetLeader())
    cluster.campaign('b')
    cluster.stabilize()
    expect(cluster.at('b').raft.role).toBe('leader')
  })

  test('forgetLeader() has no effect on a node that is not following a leader', () => {
    const a = server()
    expect(a.input((raft) => raft.forgetLeader())).toBe(false)
    a.lead()
    expect(a.input((raft) => raft.forgetLeader())).toBe(false)
    expect(a.raft.leader).toBe('a')
  })
})
