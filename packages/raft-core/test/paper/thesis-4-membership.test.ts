import { describe, expect, test } from 'vitest'
import type { Membership, MembershipChange, NodeId } from '../../src/types.ts'
import { Cluster } from '../support/cluster.ts'
import { Disk } from '../support/disk.ts'
import {
  accepted,
  appendEntries,
  commands,
  heartbeatReply,
  installSnapshot,
  membershipEntry,
  only,
  preVoteReply,
  requestVote,
  text,
  vote,
  voters,
} from '../support/messages.ts'
import { acknowledge, withLearners } from '../support/roles.ts'
import { founded, foundedDisk, Server, server, type ServerOptions } from '../support/server.ts'

/**
 * Asserts that the server does not start an election. Pre-vote requests with an empty log are
 * allowed, because non-voters use them to check whether they were removed.
 */
function expectNoCampaign(a: Server): void {
  for (const message of a.tick(100))
    expect(message).toMatchObject({ type: 'pre-vote', lastLog: { term: 0, index: 0 } })
  expect(a.events.map(({ type }) => type)).not.toContain('election-started')
}

const addVoter = (id: NodeId, address = `at-${id}`): MembershipChange => ({
  type: 'add-voter',
  peer: { id, address },
})
const addLearner = (id: NodeId): MembershipChange => ({
  type: 'add-learner',
  peer: { id, address: `at-${id}` },
})
const promote = (id: NodeId): MembershipChange => ({ type: 'promote-learner', id })
const remove = (id: NodeId): MembershipChange => ({ type: 'remove', id })

const requestChange = (
  on: Server,
  changes: readonly MembershipChange[],
  expected: number | null = null,
) => on.input((raft) => raft.changeMembership(changes, expected))

/** Creates a leader in term 2 whose no-op at index 2 is committed. */
function leader(options: ServerOptions = {}): Server {
  const a = server({}, options)
  a.found()
  return a
}

/** Like `leader`, but d and e are learners that have caught up. */
function leaderWithLearners(): Server {
  const a = server({ members: withLearners('d', 'e') })
  a.found()
  acknowledge(a, 'd', 'e')
  return a
}

describe('thesis 4.1 safety', () => {
  test('adding a single voter does not use joint consensus', () => {
    const a = leaderWithLearners()
    expect(requestChange(a, [promote('d')])).toEqual({ index: 3 })
    expect(a.raft.membership).toMatchObject({ voters: ['a', 'b', 'c', 'd'], outgoing: [] })
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(2)
    a.receive(accepted({ from: 'd', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(3)
  })

  test('rejects a membership change until the previous change is committed', () => {
    const a = leaderWithLearners()
    requestChange(a, [promote('d')])
    expect(requestChange(a, [promote('e')])).toMatchObject({ refused: 'pending' })
    a.receive(
      accepted({ from: 'b', term: 2, index: 3 }),
      accepted({ from: 'c', term: 2, index: 3 }),
    )
    expect(requestChange(a, [promote('e')])).toEqual({ index: 4 })
  })

  test('rejects membership changes until the leader commits an entry in its own term', () => {
    const a = founded()
    a.lead()
    expect(requestChange(a, [remove('c')])).toMatchObject({ refused: 'pending' })
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(requestChange(a, [remove('c')])).toEqual({ index: 4 })
  })

  test('a new leader rejects membership changes until its no-op entry commits', () => {
    const a = server({ term: 4, commit: 3, terms: [1, 1] })
    a.lead()
    expect(a.raft.commitIndex).toBe(3)
    expect(requestChange(a, [addLearner('d')])).toMatchObject({ refused: 'pending' })
  })

  test('truncating a membership entry restores the previous membership', () => {
    const a = server()
    const next = membershipEntry(2, 2, voters('a', 'b', 'c', 'd'))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: [next] }))
    expect(a.raft.membership.voters).toEqual(['a', 'b', 'c', 'd'])
    a.receive(appendEntries({ from: 'c', term: 3, prev: [1, 1], entries: commands(2, 3) }))
    expect(a.raft.membership.voters).toEqual(['a', 'b', 'c'])
    expect(a.raft.membershipIndex).toBe(1)
  })

  test('a server reverts to the correct membership when several membership entries are truncated', () => {
    const a = server()
    const entries = [
      membershipEntry(2, 2, voters('a', 'b')),
      ...commands(3, 2),
      membershipEntry(4, 2, voters('a')),
    ]
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries }))
    expect(a.raft.membership.voters).toEqual(['a'])
    a.receive(appendEntries({ from: 'c', term: 3, prev: [1, 1], entries: commands(2, 3) }))
    expect(a.raft.membership.voters).toEqual(['a', 'b', 'c'])
  })

  test('a server campaigns with the previous membership after a truncation', () => {
    const a = server()
    const next = membershipEntry(2, 2, voters('b', 'c', 'd'))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: [next] }))
    a.receive(appendEntries({ from: 'c', term: 3, prev: [1, 1], entries: commands(2, 3) }))
    expect(only(a.tick(40), 'pre-vote').map((message) => message.to)).not.toContain('d')
    expect(a.raft.role).toBe('pre-candidate')
  })

  test('a server accepts AppendEntries from a leader that is not part of its latest membership', () => {
    const a = server()
    const left = a.receive(
      appendEntries({ from: 'x', term: 2, prev: [1, 1], entries: commands(2, 2) }),
    )
    expect(left).toMatchObject([{ accepted: true, index: 2 }])
    expect(a.raft.leader).toBe('x')
  })

  test('a server can vote for a candidate outside its latest membership', () => {
    const a = server()
    expect(a.receive(requestVote({ from: 'x', term: 2, last: [1, 1] }))).toMatchObject([
      { granted: true },
    ])
  })

  test('a server that has not joined a cluster can vote but never campaigns', () => {
    const a = new Server({ preVote: false })
    expect(a.tick(100)).toEqual([])
    expect(a.receive(requestVote({ from: 'b', term: 2, last: [0, 0] }))).toMatchObject([
      { granted: true },
    ])
    a.receive(
      appendEntries({
        from: 'b',
        term: 2,
        prev: [0, 0],
        entries: [membershipEntry(1, 1, voters('b'))],
      }),
    )
    expect(a.raft.membership.voters).toEqual(['b'])
    expectNoCampaign(a)
  })

  test('the leader replicates to a new server as soon as the membership entry is appended', () => {
    const a = leader()
    requestChange(a, [addLearner('d')])
    expect(only(a.takeSent(), 'append-entries').map((message) => message.to)).toContain('d')
  })
})

describe('thesis 4.1 change validation', () => {
  const members: Membership = { ...voters('a', 'b', 'c', 'd'), voters: ['a', 'b', 'c'] }
  const led = (): Server => {
    const a = server({ members: { ...members, learners: ['d'] } })
    a.found()
    return a
  }

  test.each<[string, MembershipChange[], RegExp]>([
    ['adding a voter that was never a learner', [addVoter('x')], /must be a learner first/],
    ['adding an existing learner', [addLearner('d')], /d is already a member/],
    ['adding an existing voter as a learner', [addLearner('b')], /b is already a member/],
    ['promoting a voter', [{ type: 'promote-learner', id: 'b' }], /b is not a learner/],
    ['promoting a non-member', [{ type: 'promote-learner', id: 'x' }], /x is not a learner/],
    ['demoting a learner', [{ type: 'demote-voter', id: 'd' }], /d is not a voter/],
    ['removing a non-member', [remove('x')], /x is not a member/],
    [
      'moving a non-member',
      [{ type: 'move', peer: { id: 'x', address: '' } }],
      /x is not a member/,
    ],
    ['a duplicate id', [addLearner('x'), remove('x')], /x is changed twice/],
    ['removing every voter', [remove('a'), remove('b'), remove('c')], /remove the last voter/],
    ['an empty change', [], /is empty/],
    ['a mix of valid and invalid steps', [addLearner('x'), remove('y')], /y is not a member/],
  ])('%s is rejected, and changes nothing', (_, changes, why) => {
    const a = led()
    const before = a.raft.membership
    expect(requestChange(a, changes)).toMatchObject({
      refused: 'invalid',
      why: expect.stringMatching(why) as string,
    })
    expect(a.raft.membership).toBe(before)
    expect(a.raft.lastIndex).toBe(2)
  })

  test('demoting every voter is rejected, even with learners', () => {
    const changes = ['a', 'b', 'c'].map((id) => ({ type: 'demote-voter', id }) as const)
    expect(requestChange(led(), changes)).toMatchObject({ refused: 'invalid' })
  })

  test('only a leader changes the membership', () => {
    expect(requestChange(server(), [addLearner('d')])).toMatchObject({ refused: 'not-leader' })
  })

  test('rejects membership changes during a leadership transfer', () => {
    const a = leader()
    a.input((raft) => raft.transferLeadership('b'))
    expect(requestChange(a, [addLearner('d')])).toMatchObject({ refused: 'not-leader' })
  })

  test("an address change preserves a member's voting rights and replication progress", () => {
    const a = leader()
    const { matchIndex } = a.peer('b')
    requestChange(a, [{ type: 'move', peer: { id: 'b', address: 'elsewhere' } }])
    expect(a.raft.membership.peers).toContainEqual({ id: 'b', address: 'elsewhere' })
    expect(a.raft.membership).toMatchObject({ voters: ['a', 'b', 'c'], outgoing: [] })
    expect(a.peer('b').matchIndex).toBe(matchIndex)
  })

  test('rejects a membership change whose expectedIndex is outdated', () => {
    const a = leader()
    expect(requestChange(a, [addLearner('d')], 1)).toEqual({ index: 3 })
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(requestChange(a, [addLearner('e')], 1)).toMatchObject({ refused: 'invalid' })
    expect(requestChange(a, [addLearner('e')], 3)).toEqual({ index: 4 })
  })
})

describe('add-voter on nodes that trust an empty storage', () => {
  const trusting = { foundsWithMajority: true }

  test.each(['b', 'd'])('is rejected for the existing member %s', (id) => {
    const a = server({ members: withLearners('d') }, trusting)
    a.found()
    expect(requestChange(a, [addVoter(id)])).toEqual({
      refused: 'invalid',
      why: `${id} is already a member`,
    })
  })

  test('the new voter is contacted immediately, and counts towards the quorum', () => {
    const a = leader(trusting)
    expect(requestChange(a, [addVoter('d')])).toEqual({ index: 3 })
    expect(a.raft.membership).toMatchObject({ voters: ['a', 'b', 'c', 'd'], outgoing: [] })
    expect(only(a.takeSent(), 'append-entries').map((message) => message.to)).toContain('d')
    acknowledge(a, 'b')
    expect(a.raft.commitIndex).toBe(2)
    acknowledge(a, 'd')
    expect(a.raft.commitIndex).toBe(3)
  })

  test('two empty nodes replace two voters through joint consensus', () => {
    const cluster = new Cluster(['a', 'b', 'c'], trusting)
    for (const id of ['d', 'e']) cluster.servers.set(id, new Server({ ...trusting, id }))
    cluster.elect('a')
    const a = cluster.at('a')
    requestChange(a, [remove('b'), remove('c'), addVoter('d'), addVoter('e')])
    expect(a.raft.membership.outgoing).toEqual(['a', 'b', 'c'])
    cluster.propose('a', 'x')
    cluster.stabilize()
    expect(a.raft.membership).toMatchObject({ voters: ['a', 'd', 'e'], outgoing: [] })
    for (const id of ['d', 'e']) expect(cluster.at(id).state).toEqual(['x'])
  })
})

describe('thesis 4.2.1 catching up', () => {
  test('a learner can be promoted immediately after a CheckQuorum interval ends', () => {
    const a = leader()
    requestChange(a, [addLearner('d')])
    for (const id of ['b', 'd']) a.receive(accepted({ from: id, term: 2, index: 3 }))
    for (let tick = 0; tick < 10; tick++) {
      for (const id of ['b', 'd']) a.receive(heartbeatReply({ from: id, term: 2 }))
      a.tick(1)
    }
    expect(requestChange(a, [{ type: 'promote-learner', id: 'd' }])).toEqual({ index: 4 })
  })

  test('promoting a learner preserves its replication progress', () => {
    const a = leader()
    requestChange(a, [addLearner('d')])
    for (const id of ['b', 'd']) a.receive(accepted({ from: id, term: 2, index: 3 }))
    requestChange(a, [{ type: 'promote-learner', id: 'd' }])
    expect(a.peer('d')).toMatchObject({ state: 'replicate', matchIndex: 3 })
  })
})

describe('thesis 4.2.2 removing the leader', () => {
  test('a server whose removal is not committed may still be elected', () => {
    const a = founded({}, { preVote: false })
    const next = membershipEntry(3, 2, voters('b', 'c'))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 2], entries: [next], commit: 2 }))
    const requests = only(a.tick(40), 'request-vote')
    expect(requests.map((message) => message.to)).toEqual(expect.arrayContaining(['b', 'c']))
    // The candidate's own vote does not count, because it is not in the new membership.
    a.receive(vote({ from: 'b', term: a.raft.term }))
    expect(a.raft.role).toBe('candidate')
    a.receive(vote({ from: 'c', term: a.raft.term }))
    expect(a.raft.role).toBe('leader')
  })

  test('a server whose removal is committed cannot be elected', () => {
    const a = server({}, { preVote: false })
    const next = membershipEntry(2, 2, voters('b', 'c'))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: [next], commit: 2 }))
    expectNoCampaign(a)
  })

  test('a node elected during its own removal commits the removal, then transfers leadership', () => {
    const a = founded({}, { preVote: false })
    const next = membershipEntry(3, 2, voters('b', 'c'))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 2], entries: [next], commit: 2 }))
    a.tick(40)
    for (const id of ['b', 'c']) a.receive(vote({ from: id, term: a.raft.term }))
    const { term, lastIndex } = a.raft
    a.receive(accepted({ from: 'b', term, index: lastIndex }))
    expect(a.raft.commitIndex).toBe(2)
    const left = a.receive(accepted({ from: 'c', term, index: lastIndex }))
    expect(a.raft.commitIndex).toBe(lastIndex)
    expect(only(left, 'timeout-now')).toHaveLength(1)
  })
})

describe('thesis 4.3 a new leader during a membership change', () => {
  /**
   * Creates a newly elected leader in term 3. Its log contains an uncommitted joint consensus entry
   * from the previous leader, at index 3.
   */
  function successor(): Server {
    const joint: Membership = {
      ...voters('a', 'b', 'c', 'd', 'e'),
      voters: ['a', 'd', 'e'],
      outgoing: ['a', 'b', 'c'],
    }
    const disk = foundedDisk('a')
    disk.append({
      reset: null,
      entries: [membershipEntry(3, 2, joint)],
      hardState: { term: 2, votedFor: null, commitIndex: 2 },
    })
    const a = new Server({ disk, preVote: false })
    a.tick(10)
    for (const id of ['b', 'd']) a.receive(vote({ from: id, term: 3 }))
    expect(a.raft.role).toBe('leader')
    return a
  }

  test('stays in joint consensus until it commits an entry in its own term', () => {
    const a = successor()
    expect(a.raft.membershipIndex).toBe(3)
    for (const id of ['b', 'd']) a.receive(accepted({ from: id, term: 3, index: 3 }))
    expect(a.raft.membershipIndex).toBe(3)
    for (const id of ['b', 'd']) a.receive(accepted({ from: id, term: 3, index: 4 }))
    expect([a.raft.membershipIndex, a.raft.membership.outgoing]).toEqual([5, []])
  })

  test('leaves joint consensus exactly once', () => {
    const a = successor()
    for (const id of ['b', 'd']) a.receive(accepted({ from: id, term: 3, index: 4 }))
    a.tick(3)
    for (const id of ['b', 'd', 'e']) a.receive(accepted({ from: id, term: 3, index: 5 }))
    a.tick(3)
    expect([a.raft.membershipIndex, a.raft.lastIndex, a.raft.commitIndex]).toEqual([5, 5, 5])
  })

  test('can transfer leadership to a voter in the new membership', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.servers.set('d', new Server({ id: 'd', random: () => 0.9 }))
    cluster.elect('a')
    requestChange(cluster.at('a'), [addLearner('d')])
    cluster.stabilize()
    cluster.cut(['a', 'c'])
    expect(requestChange(cluster.at('a'), [remove('a'), promote('d')])).toHaveProperty('index')
    expect(cluster.at('a').input((raft) => raft.transferLeadership('b'))).toBe('b')
    cluster.stabilize()
    expect(cluster.at('b').raft.role).toBe('leader')
    expect(cluster.at('b').raft.membership).toMatchObject({ voters: ['b', 'c', 'd'], outgoing: [] })
  })
})

describe('membership persistence', () => {
  test('restores the latest durable membership after a crash, even if it is uncommitted', () => {
    const a = leaderWithLearners()
    requestChange(a, [promote('d')])
    a.crash()
    expect(a.raft.membership.voters).toEqual(['a', 'b', 'c', 'd'])
    expect([a.raft.membershipIndex, a.raft.commitIndex]).toEqual([3, 2])
  })

  test('a crash discards a membership change that was not yet persisted', () => {
    const a = leaderWithLearners()
    a.slowDisk = true
    requestChange(a, [promote('d')])
    expect(a.raft.membership.voters).toContain('d')
    a.slowDisk = false
    a.crash()
    expect(a.raft.membership.voters).toEqual(['a', 'b', 'c'])
  })

  test('restores the membership from the snapshot after compaction', () => {
    const a = leader()
    requestChange(a, [addLearner('d')])
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    a.takeSnapshot()
    a.crash()
    expect(a.raft.membership.learners).toEqual(['d'])
    expect(a.raft.membershipIndex).toBe(3)
  })

  test('restores memberships from both the snapshot and the later log', () => {
    const a = leader()
    requestChange(a, [addLearner('d')])
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    a.takeSnapshot()
    requestChange(a, [addLearner('e')])
    a.crash()
    expect(a.raft.membership.learners).toEqual(['d', 'e'])
    // The uncommitted membership can still be truncated.
    a.receive(appendEntries({ from: 'b', term: 9, prev: [2, 3], entries: commands(4, 9) }))
    expect(a.raft.membership.learners).toEqual(['d'])
  })

  test('a snapshot preserves a joint membership', () => {
    const a = leaderWithLearners()
    requestChange(a, [remove('b'), promote('d')])
    for (const id of ['c', 'd']) a.receive(accepted({ from: id, term: 2, index: 3 }))
    expect(a.raft.snapshotMeta.membership).toMatchObject({
      voters: ['a', 'c', 'd'],
      outgoing: ['a', 'b', 'c'],
    })
    const b = new Server({ id: 'x' })
    const message = installSnapshot({
      from: 'a',
      to: 'x',
      term: 2,
      at: [2, 3],
      membership: a.raft.snapshotMeta.membership,
    })
    b.receiveSnapshot(message, text('[]'))
    expect(b.raft.membership.outgoing).toEqual(['a', 'b', 'c'])
    b.crash()
    expect(b.raft.membership.outgoing).toEqual(['a', 'b', 'c'])
  })

  test('a voter stops campaigning after installing a snapshot that lists it as a learner', () => {
    const a = server({}, { preVote: false })
    const membership: Membership = { ...voters('a', 'b', 'c'), voters: ['b', 'c'], learners: ['a'] }
    a.receiveSnapshot(installSnapshot({ from: 'b', term: 2, at: [2, 5], membership }), text('[]'))
    expectNoCampaign(a)
  })

  test('a server with existing state ignores the bootstrap membership', () => {
    const again = new Server({ disk: foundedDisk('a'), membership: voters('a', 'x') })
    expect(again.raft.membership.voters).toEqual(['a', 'b', 'c'])
  })

  test('a server that trusts an empty storage keeps the membership of its first start', () => {
    const options = { disk: new Disk(), foundsWithMajority: true }
    const first = new Server({ ...options, membership: voters('a', 'b', 'c') })
    expect(first.raft.membershipIndex).toBe(1)
    const again = new Server({ ...options, membership: voters('a', 'x') })
    expect(again.raft.membership.voters).toEqual(['a', 'b', 'c'])
  })
})

describe('an election during a membership change', () => {
  test('votes are counted against the current membership', () => {
    const a = founded({}, { preVote: false })
    const next = membershipEntry(3, 2, voters('a', 'b', 'c', 'd', 'e'))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 2], entries: [next] }))
    a.tick(40)
    a.receive(vote({ from: 'b', term: a.raft.term }))
    expect(a.raft.role).toBe('candidate')
    a.receive(vote({ from: 'e', term: a.raft.term }))
    expect(a.raft.role).toBe('leader')
  })

  test('learners are not asked for votes, and their replies do not count', () => {
    const members: Membership = { ...voters('a', 'b', 'c', 'd'), voters: ['a', 'b', 'c'] }
    const a = founded({ members: { ...members, learners: ['d'] } })
    expect(only(a.tick(10), 'pre-vote').map((message) => message.to)).toEqual(['b', 'c'])
    a.receive(preVoteReply({ from: 'd', term: 1 }))
    expect(a.raft.role).toBe('pre-candidate')
    expect(a.ignored).toContain('only voters have a vote')
  })
})
