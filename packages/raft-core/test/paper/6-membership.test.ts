import { describe, expect, test } from 'vitest'
import { decodeMembership } from '../../src/codec/records.ts'
import type { Membership, MembershipChange, NodeId } from '../../src/types.ts'
import { Cluster, from, ofType, to } from '../support/cluster.ts'
import {
  accepted,
  appendEntries,
  heartbeat,
  heartbeatReply,
  membershipEntry,
  only,
  preVoteReply,
  requestVote,
  vote,
  voters,
} from '../support/messages.ts'
import { leader, withLearners } from '../support/roles.ts'
import { founded, Server, server, type ServerOptions } from '../support/server.ts'

const addLearner = (id: NodeId): MembershipChange => ({
  type: 'add-learner',
  peer: { id, address: `at-${id}` },
})
const promote = (id: NodeId): MembershipChange => ({ type: 'promote-learner', id })
const remove = (id: NodeId): MembershipChange => ({ type: 'remove', id })

/**
 * A change from {a, b, c} to {a, d, e}. It needs joint consensus, because the old majority {b, c}
 * and the new majority {d, e} do not overlap.
 */
const replaceTwo = [remove('b'), remove('c'), promote('d'), promote('e')]

const joint = (incoming: readonly NodeId[], outgoing: readonly NodeId[]): Membership => ({
  ...voters(...new Set([...incoming, ...outgoing])),
  voters: [...incoming],
  outgoing: [...outgoing],
})

const halves = ({ voters: incoming, outgoing }: Membership): readonly string[] => [
  incoming.join(''),
  outgoing.join(''),
]

/** Creates cluster {a, b, c} with an established leader in term 2, plus non-members d and e. */
function led(options: ServerOptions = {}): Cluster {
  const cluster = new Cluster(['a', 'b', 'c'], options)
  for (const [at, id] of (['d', 'e'] as const).entries())
    cluster.servers.set(id, new Server({ ...options, id, random: () => 0.3 + at / 5 }))
  cluster.elect('a')
  return cluster
}

function change(cluster: Cluster, id: NodeId, changes: readonly MembershipChange[]): void {
  const outcome = cluster.at(id).input((raft) => raft.changeMembership(changes, null))
  expect(outcome).toHaveProperty('index')
  cluster.collect()
}

/** Like `led`, but d and e are learners that have caught up. Their membership entry is at index 3. */
function ledWithLearners(options: ServerOptions = {}): Cluster {
  const cluster = led(options)
  change(cluster, 'a', [addLearner('d'), addLearner('e')])
  cluster.stabilize()
  return cluster
}

/**
 * Creates a leader in term 2 that is in joint consensus between {a, b, c} and {a, d, e}. The
 * membership entry is at index 3.
 */
function inJoint(options: ServerOptions = {}): Server {
  const a = leader(options, withLearners('d', 'e'))
  expect(a.raft.commitIndex).toBe(2)
  a.input((raft) => raft.changeMembership(replaceTwo, null))
  expect(halves(a.raft.membership)).toEqual(['ade', 'abc'])
  return a
}

describe('§6 joint consensus combines both memberships', () => {
  test('entries are replicated to all servers in both memberships', () => {
    const cluster = ledWithLearners()
    change(cluster, 'a', replaceTwo)
    cluster.drop()
    cluster.propose('a', 'x')
    cluster.tick(3)
    for (const id of ['b', 'c', 'd', 'e']) expect(cluster.at(id).state).toEqual(['x'])
  })

  test.each([['b'], ['d']])(
    'both old and new voters can be elected during joint consensus (candidate: %s)',
    (successor) => {
      const members = joint(['a', 'd', 'e'], ['a', 'b', 'c'])
      const candidate = founded({ members }, { id: successor, preVote: false })
      candidate.tick(10)
      for (const id of ['a', 'b', 'c', 'd', 'e'])
        if (id !== successor) candidate.receive(vote({ from: id, to: successor, term: 2 }))
      expect(candidate.raft.role).toBe('leader')
    },
  )

  test.each([
    [['b'], 3, 2],
    [['b', 'c'], 3, 2],
    [['d', 'e'], 3, 2],
    [['d'], 3, 2],
    [['b', 'd'], 3, 3],
    [['c', 'e'], 3, 3],
  ] as const)(
    'a commit needs a majority of both old and new voters (followers: %j, acknowledged index: %i, commit index: %i)',
    (others, index, commit) => {
      const a = inJoint()
      for (const id of others) a.receive(accepted({ from: id, term: 2, index }))
      expect(a.raft.commitIndex).toBe(commit)
    },
  )

  test.each([
    [['b', 'c'], 'candidate'],
    [['d', 'e'], 'candidate'],
    [['b', 'd'], 'leader'],
    [['c', 'e'], 'leader'],
  ] as const)(
    'an election needs a majority of both old and new voters (votes from: %j, expected role: %s)',
    (others, role) => {
      const a = founded({ members: joint(['a', 'd', 'e'], ['a', 'b', 'c']) }, { preVote: false })
      a.tick(10)
      for (const id of others) a.receive(vote({ from: id, term: 2 }))
      expect(a.raft.role).toBe(role)
    },
  )

  test('a candidate loses if a majority of either the old or the new voters rejects it', () => {
    const a = founded({ members: joint(['a', 'd', 'e'], ['a', 'b', 'c']) }, { preVote: false })
    a.tick(10)
    a.receive(vote({ from: 'b', term: 2 }), vote({ from: 'c', term: 2 }))
    a.receive(vote({ from: 'd', term: 2 }, false))
    expect(a.raft.role).toBe('candidate')
    a.receive(vote({ from: 'e', term: 2 }, false))
    expect(a.raft.role).toBe('follower')
  })

  test('a pre-vote needs a majority of both the old and the new voters', () => {
    const a = founded({ members: joint(['a', 'd', 'e'], ['a', 'b', 'c']) })
    a.tick(20)
    a.receive(preVoteReply({ from: 'b', term: 1 }), preVoteReply({ from: 'c', term: 1 }))
    expect(a.raft.role).toBe('pre-candidate')
    a.receive(preVoteReply({ from: 'd', term: 1 }))
    expect(a.raft.role).toBe('candidate')
  })

  test('a read needs confirmation from a majority of both the old and the new voters', () => {
    const a = inJoint()
    a.readIndex(1)
    a.receive(heartbeatReply({ from: 'd', term: 2, round: 1 }))
    a.receive(heartbeatReply({ from: 'e', term: 2, round: 1 }))
    expect(a.reads).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test.each([
    [['d', 'e'], 'follower'],
    [['b', 'c'], 'follower'],
    [['b', 'e'], 'leader'],
  ] as const)(
    'CheckQuorum needs a majority of both old and new voters (replies from: %j, expected role: %s)',
    (others, role) => {
      const a = inJoint()
      a.tick(10)
      for (let tick = 0; tick < 10 && a.raft.role === 'leader'; tick++) {
        for (const id of others) a.receive(heartbeatReply({ from: id, term: 2 }))
        a.tick(1)
      }
      expect(a.raft.role).toBe(role)
    },
  )
})

describe('§6 memberships in the log', () => {
  test('a membership is stored and replicated as a log entry', () => {
    const a = inJoint()
    const stored = a.disk.entries.at(-1)
    expect(stored).toMatchObject({ index: 3, term: 2, type: 'membership' })
    expect(decodeMembership(stored!.data)).toEqual(a.raft.membership)
    const sent = a
      .takeSent()
      .flatMap((left) => (left.type === 'append-entries' ? left.entries : []))
    expect(sent).toContainEqual(stored)
  })

  test('a change of more than one voter uses joint consensus', () => {
    expect(halves(inJoint().raft.membership)).toEqual(['ade', 'abc'])
  })

  test('a server always uses the latest membership in its log, committed or not', () => {
    const a = server({}, { slowDisk: true })
    const next = membershipEntry(2, 2, voters('a', 'b', 'd'))
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1], entries: [next] }))
    expect(a.raft.commitIndex).toBe(1)
    expect(a.raft.membership.voters).toEqual(['a', 'b', 'd'])
    a.slowDisk = false
    a.persist()
    a.tick(20)
    expect(a.raft.role).toBe('pre-candidate')
    const asked = a.tick(20)
    expect(only(asked, 'pre-vote').map((message) => message.to)).toEqual(
      expect.arrayContaining(['b', 'd']),
    )
    expect(asked.map((message) => message.to)).not.toContain('c')
  })

  test('committing a joint membership needs a majority of both the old and the new voters', () => {
    const a = inJoint()
    a.receive(
      accepted({ from: 'b', term: 2, index: 3 }),
      accepted({ from: 'c', term: 2, index: 3 }),
    )
    expect(a.raft.commitIndex).toBe(2)
    a.receive(accepted({ from: 'd', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(3)
  })

  test('a new leader completes joint consensus only after it has committed an entry from its term', () => {
    const a = founded({ members: joint(['a', 'd', 'e'], ['a', 'b', 'c']) }, { preVote: false })
    a.tick(10)
    a.receive(vote({ from: 'b', term: 2 }), vote({ from: 'd', term: 2 }))
    expect(a.raft.role).toBe('leader')
    expect(a.raft.membershipIndex).toBeLessThanOrEqual(a.raft.commitIndex)
    a.tick()
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect([a.raft.lastIndex, ...halves(a.raft.membership)]).toEqual([3, 'ade', 'abc'])
    a.receive(accepted({ from: 'd', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(3)
    expect([a.raft.lastIndex, ...halves(a.raft.membership)]).toEqual([4, 'ade', ''])
  })

  test('the old voters can elect a leader if they never received the membership change', () => {
    const cluster = ledWithLearners({ preVote: false, checkQuorum: false })
    cluster.cut(['a', 'b'], ['a', 'c'])
    change(cluster, 'a', replaceTwo)
    cluster.stabilize()
    cluster.crash('a')
    cluster.campaign('b')
    cluster.stabilize()
    expect(cluster.at('b').raft.role).toBe('leader')
    expect(halves(cluster.at('b').raft.membership)).toEqual(['abc', ''])
  })

  test('a candidate in joint consensus needs a majority of both the old and the new voters', () => {
    const cluster = ledWithLearners({ preVote: false, checkQuorum: false })
    cluster.cut(['a', 'b'], ['a', 'c'])
    change(cluster, 'a', replaceTwo)
    cluster.stabilize()
    cluster.crash('a')
    cluster.campaign('d')
    cluster.drop(to('b', 'c'))
    cluster.stabilize()
    expect(cluster.at('d').votedFor).toBe('d')
    expect(cluster.at('e').votedFor).toBe('d')
    expect(cluster.at('d').raft.role).toBe('candidate')
    cluster.campaign('d')
    cluster.stabilize()
    expect(cluster.at('d').raft.role).toBe('leader')
    expect(halves(cluster.at('d').raft.membership)).toEqual(['ade', ''])
  })

  test('a server that is missing the committed joint configuration cannot be elected', () => {
    const cluster = ledWithLearners({ preVote: false, checkQuorum: false })
    cluster.cut(['a', 'c'])
    change(cluster, 'a', replaceTwo)
    cluster.deliver(to('b', 'd'))
    for (let round = 0; round < 8; round++) {
      cluster.drop(to('c', 'e'))
      cluster.deliver()
      if (cluster.at('a').raft.commitIndex >= 4) break
    }
    expect(cluster.at('a').raft.commitIndex).toBeGreaterThanOrEqual(4)
    cluster.crash('a')
    cluster.drop()
    cluster.campaign('c')
    cluster.stabilize()
    cluster.campaign('c')
    cluster.stabilize()
    expect(cluster.at('c').raft.role).not.toBe('leader')
  })

  test('the leader leaves joint consensus once the joint configuration is committed', () => {
    const a = inJoint()
    a.receive(
      accepted({ from: 'b', term: 2, index: 3 }),
      accepted({ from: 'd', term: 2, index: 3 }),
    )
    expect(halves(a.raft.membership)).toEqual(['ade', ''])
    expect(a.raft.membershipIndex).toBe(4)
  })

  test('the leader stays in joint consensus until the joint configuration is committed', () => {
    const a = inJoint()
    a.tick(5)
    a.receive(
      accepted({ from: 'd', term: 2, index: 3 }),
      accepted({ from: 'e', term: 2, index: 3 }),
    )
    expect(a.raft.membershipIndex).toBe(3)
  })

  test('the entry that ends joint consensus needs only a majority of the new voters', () => {
    const a = inJoint()
    a.receive(
      accepted({ from: 'b', term: 2, index: 3 }),
      accepted({ from: 'd', term: 2, index: 3 }),
    )
    a.receive(
      accepted({ from: 'b', term: 2, index: 4 }),
      accepted({ from: 'c', term: 2, index: 4 }),
    )
    expect(a.raft.commitIndex).toBe(3)
    a.receive(accepted({ from: 'e', term: 2, index: 4 }))
    expect(a.raft.commitIndex).toBe(4)
  })

  test('old servers can be shut down once the new membership commits', () => {
    const cluster = ledWithLearners()
    change(cluster, 'a', replaceTwo)
    cluster.stabilize()
    cluster.crash('b', 'c')
    cluster.propose('a', 'x')
    cluster.stabilize()
    for (const id of ['a', 'd', 'e']) expect(cluster.at(id).state).toEqual(['x'])
    cluster.crash('a')
    cluster.tick(60, ['d', 'e'])
    expect(['d', 'e'].map((id) => cluster.at(id).raft.role)).toContain('leader')
  })

  test('the cluster serves client requests throughout a membership change', () => {
    const cluster = ledWithLearners()
    change(cluster, 'a', replaceTwo)
    for (let count = 0; count < 6; count++) {
      cluster.propose('a', `${count}`)
      cluster.deliver()
    }
    cluster.stabilize()
    expect(cluster.at('d').state).toEqual(['0', '1', '2', '3', '4', '5'])
  })
})

describe('§6 new servers', () => {
  test('new servers join as learners and receive the log', () => {
    const cluster = led()
    cluster.propose('a', 'x')
    change(cluster, 'a', [{ type: 'add-learner', peer: { id: 'd', address: '' } }])
    cluster.stabilize()
    expect(cluster.at('d').state).toEqual(['x'])
  })

  test('learners do not count towards commits, reads or CheckQuorum', () => {
    const a = server()
    a.found()
    const learner: MembershipChange = { type: 'add-learner', peer: { id: 'd', address: '' } }
    a.input((raft) => raft.changeMembership([learner], null))
    a.receive(accepted({ from: 'd', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(2)
    a.readIndex(1)
    a.receive(heartbeatReply({ from: 'd', term: 2, round: 1 }))
    expect(a.reads).toEqual([])
    a.tick(10)
    for (let tick = 0; tick < 10; tick++) {
      a.receive(heartbeatReply({ from: 'd', term: 2 }))
      a.tick(1)
    }
    expect(a.raft.role).toBe('follower')
  })

  test('learners do not count in elections', () => {
    const members: Membership = { ...voters('a', 'b', 'c', 'd'), voters: ['a', 'b', 'c'] }
    const a = founded({ members: { ...members, learners: ['d'] } }, { preVote: false })
    expect(only(a.tick(20), 'request-vote').map((message) => message.to)).not.toContain('d')
    a.receive(vote({ from: 'd', term: a.raft.term }))
    expect(a.raft.role).toBe('candidate')
  })

  test('learners cannot be promoted until they have caught up', () => {
    const a = server({ terms: [1, 1, 1, 1] }, { maxPromotionLag: 1 })
    a.lead()
    a.receive(accepted({ from: 'b', term: 2, index: 6 }))
    const learner: MembershipChange = { type: 'add-learner', peer: { id: 'd', address: '' } }
    a.input((raft) => raft.changeMembership([learner], null))
    a.receive(accepted({ from: 'b', term: 2, index: 7 }))
    const promoteD = () => a.input((raft) => raft.changeMembership([promote('d')], null))
    expect(promoteD()).toMatchObject({ refused: 'invalid' })
    a.receive(accepted({ from: 'd', term: 2, index: 5 }))
    expect(promoteD()).toMatchObject({ refused: 'invalid' })
    a.receive(accepted({ from: 'd', term: 2, index: 6 }))
    expect(promoteD()).toEqual({ index: 8 })
  })

  test('an inactive learner is not promoted, even if its log was up to date', () => {
    const a = server()
    a.found()
    const learner: MembershipChange = { type: 'add-learner', peer: { id: 'd', address: '' } }
    a.input((raft) => raft.changeMembership([learner], null))
    a.receive(
      accepted({ from: 'b', term: 2, index: 3 }),
      accepted({ from: 'd', term: 2, index: 3 }),
    )
    for (let tick = 0; tick < 20; tick++) {
      a.receive(heartbeatReply({ from: 'b', term: 2 }))
      a.tick(1)
    }
    expect(
      a.input((raft) => raft.changeMembership([{ type: 'promote-learner', id: 'd' }], null)),
    ).toMatchObject({ refused: 'invalid' })
  })
})

describe('§6 a leader that is not part of the new membership', () => {
  const led3 = (): Server => {
    const a = server()
    a.lead()
    for (const id of ['b', 'c']) a.receive(accepted({ from: id, term: 2, index: 2 }))
    a.input((raft) => raft.changeMembership([remove('a')], null))
    return a
  }

  test('replicates its own removal without counting itself towards the quorum', () => {
    const a = led3()
    const removals = only(a.takeSent(), 'append-entries').filter((sent) => sent.entries.length > 0)
    expect(removals.map((sent) => [sent.to, sent.entries.length])).toEqual([
      ['b', 1],
      ['c', 1],
    ])
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(2)
    a.receive(accepted({ from: 'c', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(3)
  })

  test('keeps accepting commands until the new membership commits', () => {
    const a = led3()
    a.tick(5)
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(a.raft.role).toBe('leader')
    expect(a.propose('x').accepted).toBe(1)
  })

  test('a removed leader transfers leadership once its removal commits', () => {
    const a = led3()
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    const left = a.receive(accepted({ from: 'c', term: 2, index: 3 }))
    expect(only(left, 'timeout-now')).toHaveLength(1)
    expect(a.propose('x').accepted).toBe(0)
  })

  test('a removed leader is replaced by one of the remaining voters', () => {
    const cluster = led()
    change(cluster, 'a', [remove('a')])
    cluster.stabilize()
    cluster.tick(2)
    expect(cluster.at('a').raft.role).toBe('follower')
    expect(['b', 'c'].map((id) => cluster.at(id).raft.role)).toContain('leader')
  })

  test('does not campaign once its removal is committed', () => {
    const cluster = led()
    change(cluster, 'a', [remove('a')])
    cluster.stabilize()
    cluster.tick(2)
    const { term } = cluster.at('a').raft
    expect(cluster.at('a').tick(100)).toEqual([])
    expect(cluster.at('a').raft.term).toBe(term)
  })
})

describe('§6 removed servers', () => {
  test('a server ignores vote requests while it has an active leader', () => {
    const a = founded({}, { random: () => 0.9 })
    a.receive(heartbeat({ from: 'b', term: 2 }))
    a.tick(9)
    expect(a.receive(requestVote({ from: 'x', term: 9, last: [9, 9] }))).toEqual([])
    expect(a.raft.term).toBe(2)
    a.tick(1)
    expect(a.receive(requestVote({ from: 'c', term: 9, last: [9, 9] }))).toMatchObject([
      { granted: true },
    ])
  })

  test('removed servers cannot disrupt the cluster', () => {
    const cluster = led({ preVote: false })
    cluster.isolate('c')
    change(cluster, 'a', [remove('c')])
    cluster.stabilize()
    cluster.tick(12, ['a', 'b'])
    cluster.heal()
    cluster.tick(100)
    expect(cluster.at('a').raft.role).toBe('leader')
    expect(cluster.at('a').raft.term).toBe(2)
    expect(cluster.at('c').raft.term).toBeGreaterThan(2)
  })

  test('a removed server receives the log entry that removes it', () => {
    const cluster = led()
    change(cluster, 'a', [remove('c')])
    cluster.stabilize()
    expect(cluster.at('c').raft.membership.voters).toEqual(['a', 'b'])
    expect(cluster.at('c').raft.commitIndex).toBe(3)
    expect(cluster.at('c').tick(100)).toEqual([])
  })

  test('the leader stops replicating to a removed server after one election timeout', () => {
    const cluster = led()
    change(cluster, 'a', [remove('c')])
    cluster.stabilize()
    cluster.tick(11, ['a', 'b'])
    expect(cluster.at('a').raft.peers.map((peer) => peer.id)).toEqual(['b'])
    cluster.propose('a', 'x')
    expect(cluster.drop((message) => to('c')(message) && from('a')(message))).toBe(0)
    expect(cluster.drop(ofType('append-entries'))).toBe(1)
  })

  test('late replies from a removed server are ignored', () => {
    const a = server()
    a.found()
    a.input((raft) => raft.changeMembership([remove('c')], null))
    a.receive(accepted({ from: 'c', term: 2, index: 3 }))
    expect(a.raft.commitIndex).toBe(2)
    a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    for (let tick = 0; tick < 12; tick++) {
      a.receive(heartbeatReply({ from: 'b', term: 2 }))
      a.tick(1)
    }
    a.receive(accepted({ from: 'c', term: 2, index: 3 }))
    expect(a.ignored).toContain('its sender was removed')
    expect(a.raft.peers.map((peer) => peer.id)).toEqual(['b'])
  })

  test('removing an unresponsive voter unblocks pending reads', () => {
    const a = server({ members: voters('a', 'b') })
    a.found()
    a.readIndex(1)
    expect(a.reads).toEqual([])
    a.input((raft) => raft.changeMembership([remove('b')], null))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })
})
