import { describe, expect, test } from 'vitest'
import { Cluster } from '../support/cluster.ts'
import {
  accepted,
  appendEntries,
  commands,
  heartbeat,
  installSnapshot,
  only,
  refused,
  text,
  voters,
} from '../support/messages.ts'
import { diskWith, founded, Server, server } from '../support/server.ts'

describe('committing (§5.3, §5.4.2)', () => {
  test('a sole voter commits old entries only after persisting an entry from its current term', () => {
    const a = server({ members: voters('a'), terms: [1, 1] }, { slowDisk: true })
    a.tick(10)
    a.persist()
    expect(a.raft.role).toBe('leader')
    expect(a.raft.commitIndex).toBe(2)
    a.persist()
    expect(a.raft.commitIndex).toBe(4)
  })

  test('a rejected AppendEntries does not advance matchIndex', () => {
    const a = server({ terms: [1, 1, 1, 1] })
    a.lead()
    a.receive(refused({ from: 'b', term: 2, index: 5, hint: [1, 4] }))
    expect(a.peer('b').matchIndex).toBe(0)
    expect(a.raft.commitIndex).toBe(2)
  })

  test('a follower acknowledges the last index in the request, even if its own log is longer', () => {
    const a = server({ term: 3, terms: [1, 2, 2, 2] })
    const [reply] = a.receive(appendEntries({ from: 'b', term: 3, prev: [1, 2], entries: [] }))
    expect(reply).toMatchObject({ accepted: true, index: 2 })
  })

  test('completing a disk write from before a truncation does not mark newer entries as durable', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2, 2) }))
    expect(a.writing?.entries).toHaveLength(2)
    a.receive(
      appendEntries({ from: 'c', term: 3, prev: [1, 1], entries: commands(2, 3, 3), commit: 3 }),
    )
    a.persist()
    expect(a.raft.commitIndex).toBe(3)
    expect(a.state).toEqual([])
    a.persist()
    expect(a.state).toEqual(['3/2', '3/3'])
  })

  test('completing a disk write from before InstallSnapshot does not mark newer entries as durable', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2, 2, 2) }))
    expect(a.writing?.entries).toHaveLength(3)
    // The log conflicts with the snapshot's last entry, so the whole log is discarded, including
    // unwritten entries.
    a.receiveSnapshot(installSnapshot({ from: 'c', term: 3, at: [3, 3] }), text('[]'))
    const next = appendEntries({ from: 'c', term: 3, prev: [3, 3], entries: commands(4, 3) })
    a.receive(next)
    expect([a.raft.durableIndex, a.raft.lastIndex]).toEqual([3, 4])
    // Completing the first write sends the queued reply to the old leader, but must not advance the
    // durable index.
    expect(a.persist()).toMatchObject([{ to: 'b', term: 2 }])
    expect(a.raft.durableIndex).toBe(3)
    expect(a.persist()).toMatchObject([{ to: 'c', index: 4 }])
    expect(a.raft.durableIndex).toBe(4)
  })

  test('duplicate entries are not acknowledged until the pending write completes', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    const append = appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2) })
    expect(a.receive(append)).toEqual([])
    expect(a.receive(append)).toEqual([])
    expect(a.persist()).toMatchObject([{ index: 2 }, { index: 2 }])
  })

  test('a follower keeps queued acknowledgements for both leaders across a leader change', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2) }))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [2, 2], entries: commands(3, 2) }))
    a.receive(appendEntries({ from: 'c', term: 3, prev: [2, 3], entries: commands(4, 3) }))
    a.persist()
    expect(a.persist()).toMatchObject([
      { to: 'b', term: 2, index: 3 },
      { to: 'c', term: 3, index: 4 },
    ])
  })

  test('a follower applies an entry that overwrites a conflict only after persisting it', () => {
    const a = server({ term: 2 }, { slowDisk: true })
    const first = appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2) })
    a.receive(first)
    a.receive(appendEntries({ from: 'c', term: 3, prev: [1, 1], entries: commands(2, 3) }))
    a.receive(
      appendEntries({ from: 'b', term: 4, prev: [1, 1], entries: commands(2, 2), commit: 2 }),
    )
    a.persist()
    expect(a.state).toEqual([])
    a.persist()
    expect(a.state).toEqual(['2/2'])
    expect(a.disk.entries.map(({ term }) => term)).toEqual([1, 2])
  })

  test('a deposed leader does not commit entries when its pending disk write completes', () => {
    const a = founded()
    a.lead()
    a.slowDisk = true
    a.propose('x')
    a.receive(appendEntries({ from: 'c', term: 3, prev: [1, 2], entries: commands(3, 3) }))
    a.persist()
    expect(a.raft.role).toBe('follower')
    expect(a.raft.commitIndex).toBe(2)
    expect(a.terms).toEqual([1, 1, 3])
  })

  test('a new leader counts itself towards the commit quorum only once its no-op is durable', () => {
    const a = founded({}, { slowDisk: true, preVote: false })
    a.tick(10)
    a.persist()
    a.receive({ type: 'request-vote-reply', from: 'b', to: 'a', term: 2, granted: true })
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(2)
    a.persist()
    expect(a.raft.commitIndex).toBe(3)
  })

  test('an acknowledgement of entries that were never sent is ignored', () => {
    const a = server()
    a.lead()
    a.receive(
      accepted({ from: 'b', term: 2, index: 99 }),
      accepted({ from: 'c', term: 2, index: 99 }),
    )
    expect(a.raft.commitIndex).toBe(1)
    expect(a.ignored).toEqual(['no such entry was sent', 'no such entry was sent'])
  })

  test('matchIndex never decreases because of delayed replies', () => {
    const a = server({ terms: [1, 1, 1] })
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 5 }))
    a.receive(
      accepted({ from: 'b', term: 2, index: 2 }),
      refused({ from: 'b', term: 2, index: 3, hint: [1, 1] }),
    )
    expect(a.peer('b')).toMatchObject({ state: 'replicate', matchIndex: 5 })
    expect(a.ignored).toEqual(['the rejection is outdated'])
  })
})

describe('appending (§5.3)', () => {
  test('a delayed AppendEntries with fewer entries does not truncate the log', () => {
    const a = server({ term: 2 })
    a.receive(
      appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2, 2, 2), commit: 4 }),
    )
    a.receive(
      appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: commands(2, 2), commit: 2 }),
    )
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1] }))
    expect(a.terms).toEqual([1, 2, 2, 2])
    expect(a.disk.entries).toHaveLength(4)
  })

  test('truncates the log from the first conflicting entry and keeps earlier entries', () => {
    const a = server({ term: 2, terms: [2, 2, 2] })
    a.receive(appendEntries({ from: 'b', term: 3, prev: [1, 1], entries: commands(2, 2, 3) }))
    expect(a.terms).toEqual([1, 2, 3])
  })

  test('a committed entry is never truncated', () => {
    const a = server({ term: 2, terms: [2, 2], commit: 3 })
    const append = appendEntries({ from: 'b', term: 3, prev: [1, 1], entries: commands(2, 3) })
    expect(() => a.receive(append)).toThrow('conflicts with committed entries')
    expect(a.terms).toEqual([1, 2, 2])
  })

  test('throws if prevLog conflicts with a committed entry', () => {
    const a = server({ term: 2, terms: [2, 2], commit: 3 })
    const append = appendEntries({ from: 'b', term: 3, prev: [1, 3], entries: commands(4, 3) })
    expect(() => a.receive(append)).toThrow('conflicts with committed entries')
    expect(a.terms).toEqual([1, 2, 2])
  })

  test('an empty AppendEntries commits only entries up to prevLog', () => {
    const a = server({ term: 2, terms: [2, 2, 2] })
    a.receive(appendEntries({ from: 'b', term: 3, prev: [2, 2], commit: 4 }))
    expect(a.raft.commitIndex).toBe(2)
  })

  test("the commit index in a heartbeat never exceeds the follower's matchIndex", () => {
    const a = server({ terms: [1, 1] })
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 4 }))
    expect(a.raft.commitIndex).toBe(4)
    const sent = only(a.tick(), 'heartbeat')
    expect(sent.map(({ to, commitIndex }) => [to, commitIndex])).toEqual([
      ['b', 4],
      ['c', 0],
    ])
  })

  test('a follower accepts AppendEntries that overlap its snapshot', () => {
    const a = server({ terms: [1, 1, 1], commit: 4 })
    a.takeSnapshot()
    const [reply] = a.receive(
      appendEntries({ from: 'b', term: 1, prev: [1, 2], entries: commands(3, 1, 1, 1) }),
    )
    expect(reply).toMatchObject({ accepted: true, index: 5 })
    expect([a.raft.firstIndex, a.raft.lastIndex]).toEqual([5, 5])
    const [empty] = a.receive(appendEntries({ from: 'b', term: 1, prev: [0, 0] }))
    expect(empty).toMatchObject({ accepted: true, index: 4 })
  })

  test('the leader sends no AppendEntries to an unresponsive follower that needs a snapshot', () => {
    const a = server({ terms: [1, 1, 1], commit: 4 })
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 5 }))
    a.takeSnapshot()
    a.takeSent()
    // Node c never replied, so its next index is in the compacted range.
    expect(only(a.tick(), 'append-entries').filter(({ to }) => to === 'c')).toEqual([])
    a.receive(refused({ from: 'c', term: 2, index: 4, hint: [1, 1] }))
    expect(a.snapshotsDue).toEqual(['c'])
    const append = appendEntries({ from: 'b', term: 3, prev: [0, 0], commit: 0 })
    expect(() => a.receive(append)).not.toThrow()
  })

  test('the leader sends a snapshot if it backtracks into the compacted part of its log', () => {
    const a = server({ terms: [1, 1, 1], commit: 4 })
    a.takeSnapshot()
    a.lead()
    a.receive(refused({ from: 'b', term: 2, index: 4, hint: [0, 0] }))
    expect(a.peer('b').state).toBe('snapshot')
  })

  test('a leader with a fully compacted log sends its snapshot', () => {
    const a = server({ terms: [1, 1, 1], commit: 4 })
    a.takeSnapshot()
    a.lead()
    a.receive(refused({ from: 'b', term: 2, index: 4, hint: [1, 3] }))
    expect(a.snapshotsDue).toEqual(['b'])
  })

  test('the leader sends nothing if the requested entries are no longer in storage', () => {
    const a = server({ terms: [1, 1, 1] }, { slowReads: true })
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 1 }))
    expect(a.fetches).toHaveLength(1)
    a.takeSent()
    a.answerFetch(null)
    expect(only(a.takeSent(), 'append-entries')).toEqual([])
  })

  test('entries read from storage are not sent if leadership changed during the read', () => {
    const a = server({ terms: [1, 1, 1] }, { slowReads: true })
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 1 }))
    a.receive(heartbeat({ from: 'c', term: 3 }))
    a.lead()
    a.takeSent()
    a.answerFetch()
    expect(only(a.takeSent(), 'append-entries')).toEqual([])
  })

  test('a follower that lost acknowledged entries stops with an error', () => {
    const a = server({ term: 2 })
    expect(() => a.receive(heartbeat({ from: 'b', term: 2, commit: 7 }))).toThrow(
      'this node has lost entries that it acknowledged to the leader: its data was lost or restored from a backup',
    )
  })

  test('startup fails if the log ends before the commit index', () => {
    const disk = diskWith({ term: 2, commit: 9 })
    expect(() => new Server({ disk })).toThrow('entries were lost')
  })

  test('startup fails if the log is compacted but the snapshot is missing', () => {
    const disk = diskWith({ terms: [1, 1], commit: 3 })
    disk.compact({ term: 1, index: 2 })
    expect(() => new Server({ disk })).toThrow('a snapshot was lost')
  })
})

describe('snapshots (§7)', () => {
  const bytes = text(JSON.stringify(['s']))

  test('an older snapshot does not replace a newer snapshot that was installed first', () => {
    const a = server()
    const first = installSnapshot({ from: 'b', term: 1, at: [1, 5] })
    const second = installSnapshot({ from: 'b', term: 1, at: [1, 9] })
    a.receive(first, second)
    expect([a.raft.wantsSnapshot(first), a.raft.wantsSnapshot(second)]).toEqual([true, true])
    a.receiveSnapshot(second, bytes)
    expect(a.input((raft) => raft.installSnapshot(first))).toBe(false)
    expect([a.raft.firstIndex, a.raft.commitIndex]).toEqual([10, 9])
  })

  test('a follower does not acknowledge a snapshot if the term changed during the transfer', () => {
    const a = server()
    const message = installSnapshot({ from: 'b', term: 1, at: [1, 5] })
    a.receive(message)
    a.receive(heartbeat({ from: 'c', term: 2 }))
    a.disk.snapshot = { meta: message.meta, bytes }
    a.input((raft) => {
      expect(raft.installSnapshot(message)).toBe(true)
      raft.applied(5)
    })
    expect(only(a.takeSent(), 'append-entries-reply')).toEqual([])
    expect(a.raft.commitIndex).toBe(5)
  })

  test('the leader does not compact past a snapshot that it is still sending', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.crash('c')
    cluster.propose('a', '1', '2', '3')
    cluster.stabilize()
    cluster.at('a').takeSnapshot()
    cluster.restart('c')
    for (let i = 0; i < 8 && cluster.streams.length === 0; i++) {
      cluster.at('a').input((raft) => raft.tick())
      cluster.deliver()
      cluster.deliver()
    }
    expect(cluster.streams).toHaveLength(1)
    cluster.propose('a', '4', '5')
    for (let i = 0; i < 3; i++) cluster.deliver()
    cluster.at('a').takeSnapshot()
    expect(cluster.at('a').raft.firstIndex).toBe(6)
    cluster.stabilize()
    expect(cluster.at('c').state).toEqual(['1', '2', '3', '4', '5'])
    expect(cluster.at('a').peer('c').state).toBe('replicate')
  })
})
