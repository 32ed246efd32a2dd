import { describe, expect, test } from 'vitest'
import { Cluster } from '../support/cluster.ts'
import { accepted, only, preVoteReply, vote } from '../support/messages.ts'
import { founded, type Server, server } from '../support/server.ts'

function leader(options = {}): Server {
  const a = server({}, options)
  a.lead()
  for (const from of ['b', 'c']) a.receive(accepted({ from, term: 2, index: 2 }))
  a.takeSent()
  return a
}

describe("thesis 10.2.1 writing to the leader's disk in parallel", () => {
  test('entries are sent to the followers before they are durable on the leader', () => {
    const a = leader()
    a.slowDisk = true
    a.propose('x')
    expect(only(a.takeSent(), 'append-entries')).toHaveLength(2)
    expect(a.writing?.entries).toHaveLength(1)
    expect(a.disk.entries).toHaveLength(2)
  })

  test('entries proposed during a disk write are batched into the next write (group commit)', () => {
    const a = leader()
    a.slowDisk = true
    a.propose('1')
    a.propose('2')
    a.propose('3')
    expect(a.writing?.entries.map((entry) => entry.index)).toEqual([3])
    a.persist()
    expect(a.writing?.entries.map((entry) => entry.index)).toEqual([4, 5])
    a.persist()
    expect(a.writing).toBe(null)
  })

  test('AppendEntries are pipelined', () => {
    const a = leader({ minBatchBytes: 0 })
    for (const words of ['1', '2', '3', '4']) a.propose(words)
    const sent = only(a.takeSent(), 'append-entries').filter(({ to }) => to === 'b')
    expect(sent.map(({ prevLog, entries }) => [prevLog.index, entries.length])).toEqual([
      [2, 1],
      [3, 1],
      [4, 1],
      [5, 1],
    ])
  })

  test("RequestVote is sent only after the candidate's term and vote are durable", () => {
    const a = server({}, { slowDisk: true, preVote: false })
    expect(a.tick(10)).toEqual([])
    expect(a.raft.role).toBe('candidate')
    expect(a.persist()).toMatchObject([{ type: 'request-vote' }, { type: 'request-vote' }])
    expect(a.disk.hardState).toMatchObject({ term: 2, votedFor: 'a' })
  })

  test("RequestVote is sent only after the candidate's log is durable", () => {
    const a = server({}, { slowDisk: true, preVote: false })
    a.receive({
      type: 'append-entries',
      from: 'b',
      to: 'a',
      term: 1,
      prevLog: { term: 1, index: 1 },
      entries: [{ index: 2, term: 1, type: 'command', data: new Uint8Array(1) }],
      commitIndex: 1,
      round: 0,
    })
    a.input((raft) => raft.campaign())
    expect(a.raft.role).toBe('candidate')
    // The pending write contains the entry but not the candidate's vote, so RequestVote must wait
    // for the next write.
    expect(only(a.persist(), 'request-vote')).toEqual([])
    expect(only(a.persist(), 'request-vote')).toMatchObject([
      { lastLog: { term: 1, index: 2 } },
      { lastLog: { term: 1, index: 2 } },
    ])
    expect(a.disk.entries).toHaveLength(2)
  })

  test('pre-vote requests do not wait for a disk write', () => {
    const a = server({}, { slowDisk: true })
    expect(only(a.tick(10), 'pre-vote')).toHaveLength(2)
  })

  test('a server cannot become leader before persisting its term', () => {
    const a = founded({}, { slowDisk: true })
    a.tick(10)
    a.receive(preVoteReply({ from: 'b', term: 1 }))
    expect(a.raft.role).toBe('candidate')
    a.persist()
    a.receive(vote({ from: 'b', term: 2 }))
    expect(a.raft.role).toBe('leader')
    a.crash()
    expect(a.raft.term).toBe(2)
    expect(a.votedFor).toBe('a')
  })

  test('committed entries survive even if the leader crashes before persisting them', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.at('a').slowDisk = true
    cluster.propose('a', 'x', 'y')
    cluster.stabilize()
    expect(cluster.at('b').state).toEqual(['x', 'y'])
    expect(cluster.at('a').state).toEqual([])
    cluster.crash('a')
    cluster.elect('b')
    cluster.at('a').slowDisk = false
    cluster.restart('a')
    cluster.tick(2)
    expect(cluster.at('a').state).toEqual(['x', 'y'])
  })
})
