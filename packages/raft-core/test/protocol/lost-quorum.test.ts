import { describe, expect, test } from 'vitest'
import { Cluster } from '../support/cluster.ts'
import { appendEntries, heartbeat, only, preVote, requestVote } from '../support/messages.ts'
import { type Server, server } from '../support/server.ts'

/** Returns the messages of the tick in which the leader steps down. */
function loseQuorum(leader: Server): ReturnType<Server['tick']> {
  let sent: ReturnType<Server['tick']> = []
  for (let tick = 0; tick < 20 && leader.raft.role === 'leader'; tick++) sent = leader.tick(1)
  return sent
}

describe('a leader that loses its quorum', () => {
  test('asks for pre-votes at once, and keeps its term', () => {
    const a = server()
    a.lead()
    expect(only(loseQuorum(a), 'pre-vote')).toMatchObject([
      { to: 'b', term: 2 },
      { to: 'c', term: 2 },
    ])
  })

  test('waits for an election timeout if pre-vote is disabled', () => {
    const a = server({}, { preVote: false })
    a.lead()
    expect(loseQuorum(a)).toEqual([])
    expect([a.raft.role, a.raft.term]).toEqual(['follower', 2])
  })

  test('does not campaign while its disk is stalled', () => {
    const a = server()
    a.lead()
    a.slowDisk = true
    a.propose('x')
    expect(only(loseQuorum(a), 'pre-vote')).toEqual([])
    expect(a.raft.role).toBe('follower')
  })

  test('does not campaign at once while its state machine hangs', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    const a = cluster.at('a')
    cluster.elect('a')
    cluster.crash('c')
    a.slowMachine = cluster.at('b').slowMachine = true
    cluster.propose('a', 'x')
    cluster.tick(60)
    expect(a.raft.role).toBe('leader')
    expect(only(loseQuorum(a), 'pre-vote')).toEqual([])
    expect(a.raft.role).toBe('follower')
  })

  test('leads again without another tick when a paused follower reads its messages', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    const a = cluster.at('a')
    cluster.elect('a')
    cluster.crash('c')
    for (let tick = 0; tick < 20 && a.raft.role === 'leader'; tick++) a.input((raft) => raft.tick())
    cluster.stabilize()
    expect([a.raft.role, a.raft.term]).toEqual(['leader', 3])
  })

  test('does not delay its successor if it can send but not receive', () => {
    const b = server({ id: 'b', term: 2 })
    b.receive(heartbeat({ from: 'a', to: 'b', term: 2 }))
    b.tick(9)
    b.receive(preVote({ from: 'a', to: 'b', term: 2, last: [2, 9] }))
    expect(only(b.tick(1), 'pre-vote')).toHaveLength(2)
  })
})

describe('a follower whose leader campaigns', () => {
  const LAST = [2, 9] as const

  function follower(options: Parameters<typeof server>[1] = {}): Server {
    const a = server({ term: 2 }, options)
    a.receive(heartbeat({ from: 'b', term: 2 }))
    return a
  }

  test.each([2, 3])('grants its pre-vote of term %i', (term) => {
    const a = follower()
    expect(a.receive(preVote({ from: 'b', term, last: LAST }))).toMatchObject([{ granted: true }])
    expect(a.raft.leader).toBe(null)
  })

  test('votes for it, although the pre-vote has overtaken earlier entries', () => {
    const a = follower()
    a.receive(preVote({ from: 'b', term: 2, last: LAST }))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1] }))
    expect(a.receive(requestVote({ from: 'b', term: 3, last: LAST }))).toMatchObject([
      { granted: true },
    ])
  })

  test('keeps its leader after delayed requests from the election that made it leader', () => {
    const a = follower()
    a.receive(preVote({ from: 'b', term: 1, last: LAST }))
    a.receive(requestVote({ from: 'b', term: 2, last: LAST }))
    expect(a.raft.leader).toBe('b')
  })

  test('grants nothing until the lease that it has granted expires', () => {
    const a = follower({ reads: 'lease' })
    expect(a.receive(preVote({ from: 'b', term: 2, last: LAST }))).toMatchObject([
      { granted: false },
    ])
    expect(a.receive(requestVote({ from: 'b', term: 3, last: LAST }))).toEqual([])
  })
})
