import { describe, expect, test } from 'vitest'
import { Cluster, ofType, to } from '../support/cluster.ts'
import {
  accepted,
  appendEntries,
  commands,
  heartbeatReply,
  installSnapshot,
  membershipEntry,
  only,
  refused,
  text,
  voters,
} from '../support/messages.ts'
import { server } from '../support/server.ts'

const state = text(JSON.stringify(['from', 'the', 'snapshot']))

describe('§7 log compaction: taking snapshots', () => {
  test('a snapshot contains its last included index and term, and the membership', () => {
    const a = server({ terms: [1, 2], commit: 3 })
    expect(a.takeSnapshot()).toEqual({
      position: { term: 2, index: 3 },
      membership: voters('a', 'b', 'c'),
      membershipIndex: 1,
    })
  })

  test('a snapshot excludes membership changes after its last index', () => {
    const a = server({ terms: [1], commit: 2 })
    const later = voters('a', 'b', 'c', 'd')
    a.receive(
      appendEntries({ from: 'b', term: 1, prev: [1, 2], entries: [membershipEntry(3, 1, later)] }),
    )
    expect(a.raft.membership).toEqual(later)
    expect(a.raft.snapshotMeta).toEqual({
      position: { term: 1, index: 2 },
      membership: voters('a', 'b', 'c'),
      membershipIndex: 1,
    })
    a.receive(appendEntries({ from: 'b', term: 1, prev: [1, 3], commit: 3 }))
    expect(a.raft.snapshotMeta).toMatchObject({ membership: later, membershipIndex: 3 })
  })

  test('a snapshot preserves membershipIndex', () => {
    const a = server({ terms: [1, 1, 1], commit: 4 })
    a.takeSnapshot()
    a.crash()
    expect([a.raft.membershipIndex, a.raft.snapshotMeta.membershipIndex]).toEqual([1, 1])
    const message = installSnapshot({ from: 'b', term: 1, at: [1, 9], membershipIndex: 7 })
    expect(a.receiveSnapshot(message, state)).toBe(true)
    expect(a.raft.membershipIndex).toBe(7)
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 10 }))
    const change = (expectedIndex: number) =>
      a.input((raft) => raft.changeMembership([{ type: 'remove', id: 'c' }], expectedIndex))
    expect(change(9)).toMatchObject({ refused: 'invalid' })
    expect(change(7)).toEqual({ index: 11 })
  })

  test('a follower accepts entries that directly follow the last compacted entry', () => {
    const a = server({ terms: [1, 2, 2], commit: 4 })
    a.takeSnapshot(1)
    expect(a.raft.firstIndex).toBe(4)
    const [reply] = a.receive(
      appendEntries({ from: 'b', term: 2, prev: [2, 3], entries: commands(4, 2, 2) }),
    )
    expect(reply).toMatchObject({ accepted: true, index: 5 })
  })

  test('entries that are not applied are never compacted', () => {
    const a = server({ terms: [1, 1, 1], commit: 4 }, { slowMachine: true })
    expect(a.input((raft) => raft.compact(3))).toBe(null)
    a.apply()
    expect(a.input((raft) => raft.compact(9))).toEqual({ term: 1, index: 4 })
  })

  test('a restart restores the snapshot and replays the later entries', () => {
    const a = server({ terms: [1, 1], commit: 3 })
    a.takeSnapshot()
    a.receive(
      appendEntries({ from: 'b', term: 1, prev: [1, 3], entries: commands(4, 1), commit: 4 }),
    )
    a.slowMachine = true
    a.crash()
    expect(a.raft.membership).toEqual(voters('a', 'b', 'c'))
    expect(a.state).toEqual(['1/2', '1/3'])
    a.apply()
    expect(a.state).toEqual(['1/2', '1/3', '1/4'])
  })
})

describe('§7 InstallSnapshot: the receiver', () => {
  test('replies immediately if term < currentTerm', () => {
    const a = server({ term: 3 })
    const message = installSnapshot({ from: 'b', term: 2, at: [2, 5] })
    expect(a.receive(message)).toMatchObject([{ accepted: false, term: 3 }])
    expect(a.raft.wantsSnapshot(message)).toBe(false)
  })

  test('a snapshot beyond the end of the log replaces the entire log', () => {
    const a = server({ terms: [1, 1] })
    expect(a.receiveSnapshot(installSnapshot({ from: 'b', term: 2, at: [2, 9] }), state)).toBe(true)
    expect([a.raft.firstIndex, a.raft.lastIndex]).toEqual([10, 9])
    expect([a.raft.commitIndex, a.raft.appliedIndex]).toEqual([9, 9])
    expect(a.state).toEqual(['from', 'the', 'snapshot'])
    expect(a.disk.entries).toEqual([])
  })

  test("keeps later entries if the log contains the snapshot's last entry", () => {
    const a = server({ terms: [1, 1, 1] })
    a.receiveSnapshot(installSnapshot({ from: 'b', term: 1, at: [1, 3] }), state)
    expect([a.raft.firstIndex, a.raft.lastIndex]).toEqual([1, 4])
    expect(a.raft.commitIndex).toBe(3)
  })

  test("discards the entire log if it conflicts with the snapshot's last entry", () => {
    const a = server({ terms: [1, 2, 2, 2, 2] })
    a.receiveSnapshot(installSnapshot({ from: 'b', term: 3, at: [3, 4] }), state)
    expect([a.raft.firstIndex, a.raft.lastIndex]).toEqual([5, 4])
    expect(a.raft.termAt(4)).toBe(3)
  })

  test('adopts the membership stored in the snapshot', () => {
    const a = server()
    const membership = voters('a', 'd', 'e')
    a.receiveSnapshot(installSnapshot({ from: 'b', term: 1, at: [1, 9], membership }), state)
    expect(a.raft.membership).toEqual(membership)
    a.crash()
    expect(a.raft.membership).toEqual(membership)
  })

  test('acknowledges the snapshot only after the old log is deleted from disk', () => {
    const a = server({ terms: [1, 1] }, { slowDisk: true })
    a.receiveSnapshot(installSnapshot({ from: 'b', term: 1, at: [1, 9] }), state)
    expect(a.takeSent()).toEqual([])
    expect(a.writing?.reset).toEqual({ term: 1, index: 9 })
    expect(a.persist()).toMatchObject([{ type: 'append-entries-reply', accepted: true, index: 9 }])
  })

  test('accepts new entries after installing a snapshot', () => {
    const a = server()
    a.receiveSnapshot(installSnapshot({ from: 'b', term: 2, at: [1, 9] }), state)
    const [reply] = a.receive(
      appendEntries({ from: 'b', term: 2, prev: [1, 9], entries: commands(10, 2), commit: 10 }),
    )
    expect(reply).toMatchObject({ accepted: true, index: 10 })
    expect(a.state).toEqual(['from', 'the', 'snapshot', '2/10'])
  })

  test('ignores a snapshot at or below the commit index', () => {
    const a = server({ terms: [1, 1, 1], commit: 3 })
    const message = installSnapshot({ from: 'b', term: 1, at: [1, 3] })
    expect(a.receiveSnapshot(message, state)).toBe(false)
    expect(a.takeSent()).toMatchObject([{ accepted: true, index: 3 }])
    expect(a.state).toEqual(['1/2', '1/3'])
  })

  test('a follower finishes installing a snapshot after a crash', () => {
    const a = server({ terms: [1, 1] })
    const { meta } = installSnapshot({ from: 'b', term: 2, at: [2, 9] })
    a.disk.snapshot = { meta, bytes: state }
    a.crash()
    expect([a.raft.firstIndex, a.raft.lastIndex, a.raft.commitIndex]).toEqual([10, 9, 9])
    expect(a.state).toEqual(['from', 'the', 'snapshot'])
    expect(a.disk.entries).toEqual([])
  })

  test('a restarted follower raises its term to the term of its snapshot', () => {
    const a = server({ term: 1, votedFor: 'c' })
    const { meta } = installSnapshot({ from: 'b', term: 2, at: [2, 9] })
    a.disk.snapshot = { meta, bytes: state }
    a.crash()
    expect(a.raft.term).toBe(2)
    expect(a.disk.hardState).toMatchObject({ term: 2, votedFor: null })
  })

  test('InstallSnapshot resets the election timer', () => {
    const a = server({}, { preVote: false })
    a.tick(9)
    a.receive(installSnapshot({ from: 'b', term: 1, at: [1, 9] }))
    a.tick(9)
    expect(a.raft.role).toBe('follower')
    expect(a.raft.leader).toBe('b')
  })
})

describe('§7 InstallSnapshot: the leader', () => {
  function compacted(options = {}) {
    const a = server({ terms: [1, 1, 1, 1], commit: 5 }, options)
    a.takeSnapshot()
    a.lead()
    return a
  }

  test('sends a snapshot to a follower that needs compacted entries', () => {
    const a = compacted()
    a.receive(refused({ from: 'b', term: 2, index: 5, hint: [1, 2] }))
    expect(a.snapshotsDue).toEqual(['b'])
    expect(a.peer('b').state).toBe('snapshot')
    expect(a.input((raft) => raft.announceSnapshot('b', a.disk.snapshot!.meta))).toMatchObject({
      type: 'install-snapshot',
      to: 'b',
      term: 2,
      meta: { position: { term: 1, index: 5 } },
    })
  })

  test('sends heartbeats but no entries during a snapshot transfer', () => {
    const a = compacted()
    a.receive(refused({ from: 'b', term: 2, index: 5, hint: [1, 2] }))
    a.propose('x')
    expect(a.takeSent().filter(to('b'))).toEqual([])
    expect(a.tick().filter(to('b'))).toMatchObject([{ type: 'heartbeat' }])
  })

  test('resumes log replication after the snapshot', () => {
    const a = compacted()
    a.receive(refused({ from: 'b', term: 2, index: 5, hint: [1, 2] }))
    a.input((raft) => raft.announceSnapshot('b', a.disk.snapshot!.meta))
    a.takeSent()
    a.input((raft) => raft.snapshotSent('b', true))
    expect(only(a.takeSent(), 'append-entries')).toMatchObject([
      { to: 'b', prevLog: { term: 1, index: 5 } },
    ])
  })

  test('resumes replication as soon as the follower acknowledges the snapshot', () => {
    const a = compacted()
    a.receive(refused({ from: 'b', term: 2, index: 5, hint: [1, 2] }))
    a.input((raft) => raft.announceSnapshot('b', a.disk.snapshot!.meta))
    a.receive(accepted({ from: 'b', term: 2, index: 5 }))
    expect(a.peer('b').state).toBe('replicate')
    expect(a.peer('b').matchIndex).toBe(5)
  })

  test("retries a failed snapshot transfer after the follower's next reply", () => {
    const a = compacted()
    a.receive(refused({ from: 'b', term: 2, index: 5, hint: [1, 2] }))
    a.snapshotsDue = []
    a.input((raft) => raft.announceSnapshot('b', a.disk.snapshot!.meta))
    a.input((raft) => raft.snapshotSent('b', false))
    expect(a.peer('b').state).toBe('probe')
    expect(a.snapshotsDue).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2 }))
    a.tick()
    expect(a.snapshotsDue).toEqual(['b'])
  })

  test('a restarted follower catches up from a snapshot and the remaining log', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.crash('c')
    cluster.propose('a', 'x', 'y', 'z')
    cluster.stabilize()
    cluster.at('a').takeSnapshot()
    cluster.propose('a', 'later')
    cluster.tick(3)
    cluster.restart('c')
    cluster.tick(3)
    expect(cluster.at('c').state).toEqual(['x', 'y', 'z', 'later'])
    expect(cluster.at('c').disk.snapshot?.meta.position.index).toBe(5)
    expect(cluster.at('a').peer('c').state).toBe('replicate')
    expect(cluster.drop(ofType('append-entries'))).toBe(0)
  })
})
