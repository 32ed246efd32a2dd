import { describe, expect, test } from 'vitest'
import type { NodeId, Term } from '../../src/types.ts'
import { Cluster, from, ofType, to } from '../support/cluster.ts'
import {
  accepted,
  appendEntries,
  type At,
  command,
  commands,
  heartbeat,
  only,
  refused,
  text,
  voters,
} from '../support/messages.ts'
import { diskWith, type Server, server } from '../support/server.ts'

/** Creates a leader with one command that is persisted locally but not yet replicated. */
function leaderWithEntryInFlight(): Server {
  const a = server()
  a.lead()
  for (const id of ['b', 'c']) a.receive(accepted({ from: id, term: 2, index: 2 }))
  a.propose('x')
  return a
}

describe('§5.3 log replication: the leader', () => {
  test('appends a command to its log and sends it to every other server immediately', () => {
    const a = server()
    a.lead()
    a.receive(
      accepted({ from: 'b', term: 2, index: 2 }),
      accepted({ from: 'c', term: 2, index: 2 }),
    )
    a.takeSent()
    expect(a.propose('x')).toEqual({ accepted: 1, first: { term: 2, index: 3 }, why: null })
    const sent = only(a.takeSent(), 'append-entries')
    expect(sent.map((message) => message.to)).toEqual(['b', 'c'])
    for (const message of sent)
      expect(message).toMatchObject({
        prevLog: { term: 2, index: 2 },
        entries: [command(3, 2, 'x')],
        commitIndex: 2,
      })
  })

  test.each([
    [1, [], true],
    [2, [], false],
    [2, ['b'], true],
    [3, [], false],
    [3, ['b'], true],
    [3, ['b', 'c'], true],
    [5, ['b'], false],
    [5, ['b', 'c'], true],
    [5, ['b', 'c', 'd', 'e'], true],
  ] as const)(
    'commits only with a majority (servers: %i, acknowledged by: %j, committed: %s)',
    (size, acks, committed) => {
      const members = ['a', 'b', 'c', 'd', 'e'].slice(0, size)
      const a = server({ members: voters(...members) })
      a.lead()
      for (const id of members.slice(1)) a.receive(accepted({ from: id, term: 2, index: 2 }))
      a.propose('x')
      for (const id of acks) a.receive(accepted({ from: id, term: 2, index: 3 }))
      expect(a.raft.commitIndex).toBe(committed ? 3 : 2)
      expect(a.state).toEqual(committed ? ['x'] : [])
    },
  )

  test('committing an entry commits all preceding entries, including those from earlier terms', () => {
    const a = server({ terms: [1, 2, 2] })
    a.lead()
    expect(a.raft.commitIndex).toBe(2)
    a.receive(accepted({ from: 'b', term: 3, index: 5 }))
    expect(a.raft.commitIndex).toBe(5)
    expect(a.state).toEqual(['1/2', '2/3', '2/4'])
  })

  test('the leader counts itself towards the quorum only after persisting the entry', () => {
    const a = server()
    a.found()
    a.slowDisk = true
    a.propose('x')
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(2)
    a.persist()
    expect(a.raft.commitIndex).toBe(3)
  })

  test('the leader applies a committed entry only after persisting it locally', () => {
    const a = server()
    a.found()
    a.slowDisk = true
    a.propose('x')
    a.receive(
      accepted({ from: 'b', term: 2, index: 3 }),
      accepted({ from: 'c', term: 2, index: 3 }),
    )
    expect(a.raft.commitIndex).toBe(3)
    expect(a.state).toEqual([])
    a.persist()
    expect(a.state).toEqual(['x'])
  })

  test('a slow or crashed follower does not delay the others', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.crash('c')
    cluster.propose('a', 'x', 'y')
    cluster.stabilize()
    expect(cluster.at('a').state).toEqual(['x', 'y'])
    cluster.tick(1)
    expect(cluster.at('b').state).toEqual(['x', 'y'])
  })

  test('followers learn the commit index even if a Commit message is lost', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'x')
    cluster.deliver(ofType('append-entries'))
    cluster.deliver(ofType('append-entries-reply'))
    expect(cluster.at('a').state).toEqual(['x'])
    expect(cluster.drop(ofType('commit'))).toBe(2)
    cluster.stabilize()
    expect(cluster.at('b').state).toEqual([])
    cluster.tick(1)
    expect(cluster.at('b').state).toEqual(['x'])
    expect(cluster.at('c').state).toEqual(['x'])
  })

  test('the leader sends each follower one Commit message per new commit index', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.propose('a', 'x')
    cluster.deliver()
    cluster.deliver()
    expect(cluster.network).toMatchObject([
      { type: 'commit', to: 'b', commitIndex: 3 },
      { type: 'commit', to: 'c', commitIndex: 3 },
    ])
    cluster.stabilize()
    cluster.at('a').input(() => {})
    cluster.collect()
    expect(cluster.network).toEqual([])
  })

  test('the leader can apply committed entries before it sends Commit messages', () => {
    const { raft } = leaderWithEntryInFlight()
    raft.step(accepted({ from: 'b', term: 2, index: 3 }))
    expect(raft.effects()).toMatchObject({ messages: [], more: true })
    expect(raft.committedEntries(3, Infinity)).toHaveLength(1)
    expect(raft.effects()).toMatchObject({
      messages: [{ type: 'commit', to: 'b', commitIndex: 3 }],
      more: false,
    })
  })

  test('piggybacks the commit index on new entries when possible', () => {
    const { raft } = leaderWithEntryInFlight()
    raft.step(accepted({ from: 'b', term: 2, index: 3 }))
    expect(raft.effects().more).toBe(true)
    raft.propose([text('y')])
    const { messages, more } = raft.effects()
    expect(messages).toMatchObject([
      { type: 'append-entries', to: 'b', commitIndex: 3 },
      { type: 'append-entries', to: 'c', commitIndex: 3 },
    ])
    expect(more).toBe(false)
  })

  test('the leader sends a Commit message only after the follower has acknowledged the entry', () => {
    const { raft } = leaderWithEntryInFlight()
    raft.step(accepted({ from: 'b', term: 2, index: 3 }))
    raft.effects()
    expect(raft.effects().messages).toMatchObject([{ type: 'commit', to: 'b' }])
    raft.step(accepted({ from: 'c', term: 2, index: 3 }))
    expect(raft.effects().messages).toMatchObject([{ type: 'commit', to: 'c', commitIndex: 3 }])
  })

  test('retries indefinitely until all followers store all entries', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.isolate('c')
    cluster.propose('a', 'x')
    cluster.tick(9)
    cluster.heal()
    cluster.tick(2)
    expect(cluster.at('c').state).toEqual(['x'])
  })

  test('never overwrites or deletes entries in its log', () => {
    const a = server({ terms: [1, 1] })
    a.lead()
    expect(a.terms).toEqual([1, 1, 1, 2])
    a.receive(
      appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2, 2) }),
      heartbeat({ from: 'c', term: 2, commit: 1 }),
    )
    expect(a.terms).toEqual([1, 1, 1, 2])
    expect(a.raft.role).toBe('leader')
  })

  test('the leader skips an entire conflicting term after a follower rejects AppendEntries', () => {
    const a = server({ terms: [2, 2, 2, 5, 5] })
    a.lead()
    const way = { from: 'b', term: 6 }
    const [probe] = only(a.receive(refused({ ...way, index: 6, hint: [4, 5] })), 'append-entries')
    // The leader's next attempt skips all of term 5, because the follower has no entries from that
    // term.
    expect(probe).toMatchObject({ to: 'b', prevLog: { term: 2, index: 4 } })
  })
})

describe('§5.3 log replication: the follower', () => {
  test.each<[At, boolean]>([
    [[0, 0], true],
    [[1, 1], true],
    [[2, 3], true],
    [[1, 3], false],
    [[3, 3], false],
    [[2, 4], false],
  ])('accepts AppendEntries only if prevLog matches (prevLog: %j, accepted: %s)', (prev, taken) => {
    const a = server({ term: 4, terms: [1, 2], commit: 1 })
    const [reply] = a.receive(appendEntries({ from: 'b', term: 4, prev }))
    expect(reply).toMatchObject({ accepted: taken, index: taken ? Math.max(1, prev[1]) : prev[1] })
  })

  test.each<[At, readonly Term[], readonly Term[]]>([
    // The log's entries have terms 1, 1 and 2. The first entry is the initial membership.
    [[2, 3], [3], [1, 1, 2, 3]],
    [
      [1, 1],
      [3, 4],
      [1, 3, 4],
    ],
    [[1, 1], [1], [1, 1, 2]],
    [
      [1, 2],
      [2, 2],
      [1, 1, 2, 2],
    ],
    [
      [0, 0],
      [1, 3],
      [1, 3],
    ],
    [[1, 2], [3], [1, 1, 3]],
  ])(
    'merges new entries into its log (prevLog: %j, new terms: %j, resulting terms: %j)',
    (prev, terms, log) => {
      const a = server({ term: 4, terms: [1, 2], commit: 1 })
      const entries = commands(prev[1] + 1, ...terms)
      const [reply] = a.receive(appendEntries({ from: 'b', term: 4, prev, entries }))
      expect(reply).toMatchObject({ accepted: true, index: prev[1] + terms.length })
      expect(a.terms).toEqual(log)
      expect(a.disk.entries.map((entry) => entry.term)).toEqual(log)
    },
  )

  test.each([
    [1, 3, 1],
    [3, 3, 3],
    [4, 3, 3],
    [9, 4, 4],
  ])(
    'commits up to the minimum of leaderCommit (%i) and the last new index (%i)',
    (commit, last, expected) => {
      const a = server({ term: 2, terms: [2, 2], commit: 1 })
      const entries = last === 4 ? commands(4, 2) : []
      a.receive(appendEntries({ from: 'b', term: 2, prev: [2, 3], entries, commit }))
      expect(a.raft.commitIndex).toBe(expected)
    },
  )

  test('applies each committed entry exactly once, in log order', () => {
    const a = server({ term: 2 })
    a.receive(
      appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2, 2), commit: 2 }),
    )
    a.receive(
      appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2, 2), commit: 3 }),
    )
    expect(a.state).toEqual(['2/2', '2/3'])
  })

  test('acknowledges only durable entries', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    const append = appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2) })
    expect(a.receive(append)).toEqual([])
    expect(a.persist()).toMatchObject([{ type: 'append-entries-reply', accepted: true, index: 2 }])
  })

  test('applies committed entries only after they are durable on this node', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    a.receive(
      appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2), commit: 2 }),
    )
    expect(a.raft.commitIndex).toBe(2)
    expect(a.state).toEqual([])
    a.persist()
    expect(a.state).toEqual(['2/2'])
  })

  test('a follower batches the entries that arrive during a disk write', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    const append = (index: number) =>
      appendEntries({
        from: 'b',
        term: 2,
        prev: [index === 2 ? 1 : 2, index - 1],
        entries: commands(index, 2),
      })
    a.receive(append(2))
    a.receive(append(3), append(4), append(5))
    expect(a.persist()).toMatchObject([{ index: 2 }])
    expect(a.writing?.entries.map((entry) => entry.index)).toEqual([3, 4, 5])
    expect(a.persist()).toMatchObject([{ index: 5 }])
  })
})

describe('Figure 7', () => {
  const leader: readonly Term[] = [1, 1, 4, 4, 5, 5, 6, 6, 6]
  const followers: Record<NodeId, readonly Term[]> = {
    a: [1, 1, 4, 4, 5, 5, 6, 6],
    b: [1, 1, 4],
    c: [1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    d: [1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
    e: [1, 1, 4, 4, 4, 4],
    f: [1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  }
  const ids = ['s', ...Object.keys(followers)]

  function start(): Cluster {
    return new Cluster(ids, (id) => ({
      disk: diskWith({ term: 7, terms: followers[id] ?? leader, members: voters(...ids) }),
    }))
  }

  test('the leader repairs the logs of all six followers', () => {
    const cluster = start()
    cluster.elect('s')
    for (const id of ids) {
      expect([id, cluster.at(id).terms]).toEqual([id, [1, ...leader, 8]])
      expect(cluster.at(id).disk.entries.map((entry) => entry.term)).toEqual([1, ...leader, 8])
      expect(cluster.at(id).raft.commitIndex).toBe(11)
    }
    expect(cluster.at('s').state).toEqual(cluster.at('f').state)
  })

  test('a follower refuses to vote for a candidate whose log is behind its own', () => {
    const cluster = start()
    cluster.elect('s')
    const refusals = ids.filter((id) =>
      cluster.at(id).events.some(({ type }) => type === 'vote-refused'),
    )
    expect(refusals).toEqual(['c', 'd'])
  })

  test.each(Object.keys(followers))(
    'the leader repairs the log of follower %s after at most one rejected AppendEntries',
    (id) => {
      expect(refusalsOf(id)).toBe(id === 'c' || id === 'd' ? 0 : 1)
    },
  )

  function refusalsOf(id: NodeId): number {
    const cluster = start()
    let refusals = 0
    const { term } = cluster.at('s').raft
    cluster.at('s').input((raft) => raft.step({ type: 'timeout-now', from: '?', to: 's', term }))
    for (let round = 0; round < 20; round++) {
      cluster.collect()
      refusals += cluster.network.filter(
        (message) =>
          from(id)(message) && message.type === 'append-entries-reply' && !message.accepted,
      ).length
      cluster.deliver()
    }
    expect(cluster.network).toEqual([])
    return refusals
  }
})

describe('log matching', () => {
  test("a partitioned leader's uncommitted entries are overwritten when it rejoins", () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.isolate('a')
    cluster.propose('a', 'lost 1', 'lost 2')
    cluster.collect()
    cluster.elect('b')
    cluster.propose('b', 'kept')
    cluster.stabilize()
    cluster.heal()
    cluster.tick(2)
    expect(cluster.at('a').state).toEqual(['kept'])
    expect(cluster.at('a').terms).toEqual(cluster.at('b').terms)
    expect(cluster.deliver(to('a'))).toBe(0)
  })
})
