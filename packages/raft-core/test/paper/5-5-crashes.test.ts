import { describe, expect, test } from 'vitest'
import { Cluster, from, ofType, to } from '../support/cluster.ts'
import { appendEntries, commands, otherCluster, requestVote, voters } from '../support/messages.ts'
import { Server, server } from '../support/server.ts'

describe('§5.5 follower and candidate crashes', () => {
  test('a crashed follower catches up after its restart', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.crash('c')
    cluster.propose('a', 'y')
    cluster.tick(3)
    cluster.restart('c')
    cluster.tick(2)
    expect(cluster.at('c').state).toEqual(['x', 'y'])
  })

  test('AppendEntries is idempotent, and duplicates are acknowledged', () => {
    const a = server({ term: 2 })
    const append = appendEntries({
      from: 'b',
      term: 2,
      prev: [1, 1],
      entries: commands(2, 2, 2),
      commit: 2,
    })
    const first = a.receive(append)
    expect(a.receive(append)).toEqual(first)
    expect(a.terms).toEqual([1, 2, 2])
    expect(a.events.filter(({ type }) => type === 'entries-appended')).toHaveLength(1)
  })

  test('an entry commits even if a follower crashes before acknowledging it', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.isolate('c')
    cluster.propose('a', 'x')
    cluster.deliver(to('b'))
    cluster.crash('b')
    expect(cluster.drop(from('b'))).toBeGreaterThan(0)
    cluster.restart('b')
    expect(cluster.at('a').state).toEqual([])
    cluster.tick(3)
    expect(cluster.at('a').state).toEqual(['x'])
    expect(cluster.at('b').state).toEqual(['x'])
  })

  test('a crashed candidate keeps its term and vote', () => {
    const cluster = new Cluster(['a', 'b', 'c'], { preVote: false })
    cluster.campaign('a')
    cluster.deliver(ofType('request-vote'))
    cluster.crash('a')
    cluster.restart('a')
    expect(cluster.at('a').raft.term).toBe(2)
    expect(cluster.at('a').votedFor).toBe('a')
    expect(cluster.at('a').raft.role).toBe('follower')
  })

  test('a server with an empty log keeps its vote if it restarts with a membership', () => {
    const a = new Server()
    a.receive(requestVote({ from: 'b', term: 5, last: [1, 1] }))
    const again = new Server({ disk: a.disk, membership: voters('a', 'b', 'c') })
    expect(again.disk.hardState).toMatchObject({ term: 5, votedFor: 'b' })
  })

  test('a new server persists that a cluster exists, even if its term does not change', () => {
    const a = server({ term: 2 })
    a.receive(otherCluster({ from: 'b', term: 2, clusterId: 7 }))
    expect(a.disk.owner).toEqual({ node: 'a', cluster: 7 })
  })

  test('a crashed leader rejoins as follower with all committed entries', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.crash('a')
    cluster.elect('b')
    cluster.propose('b', 'y')
    cluster.stabilize()
    cluster.restart('a')
    cluster.tick(2)
    expect(cluster.at('a').raft.role).toBe('follower')
    expect(cluster.at('a').state).toEqual(['x', 'y'])
  })

  test('committed entries survive a crash of all servers', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'x')
    cluster.stabilize()
    cluster.crash('a', 'b', 'c')
    cluster.restart('a', 'b', 'c')
    cluster.elect('c')
    for (const id of ['a', 'b', 'c']) expect(cluster.at(id).state).toEqual(['x'])
  })

  test('a follower does not acknowledge entries that a crash could lose', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    expect(
      a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2) })),
    ).toEqual([])
    a.crash()
    expect(a.raft.lastIndex).toBe(1)
  })
})
