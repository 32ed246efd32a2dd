import { describe, expect, test } from 'vitest'
import { resolveOptions } from '../../src/options.ts'
import { Raft, type RaftInit } from '../../src/protocol/raft.ts'
import type { Membership } from '../../src/types.ts'
import { Cluster } from '../support/cluster.ts'
import { Disk } from '../support/disk.ts'
import {
  accepted,
  appendEntries,
  heartbeat,
  heartbeatReply,
  only,
  preVote,
  preVoteReply,
  readIndex,
  requestVote,
  timeoutNow,
  voters,
} from '../support/messages.ts'
import { acknowledge, withLearners } from '../support/roles.ts'
import { founded, Server, type ServerOptions } from '../support/server.ts'

/** The election timeout is 1000 ms, and the lease lasts 800 ms. */
const LEASES = { reads: 'lease', electionTicks: 10, tickMs: 100, maxClockDrift: 0.2 } as const

/**
 * Creates a leader that was just elected in term 2, at time 1000 ms. It has no lease yet, and its
 * no-op entry at index 3 is uncommitted.
 */
function elected(options: ServerOptions = {}, members = voters('a', 'b', 'c')): Server {
  const a = founded({ members }, { ...LEASES, ...options })
  a.clock(1000)
  a.lead()
  return a
}

/** Creates a leader that has committed its no-op entry and holds a lease. */
function leader(options: ServerOptions = {}, members?: Membership): Server {
  const a = elected(options, members)
  a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
  a.receive(accepted({ from: 'b', term: 2, index: 3, round: 1 }))
  expect(a.raft.commitIndex).toBe(3)
  return a
}

/**
 * Requests a read, and returns whether the leader served it from its lease, without sending
 * heartbeats.
 */
function serves(a: Server): boolean {
  const before = a.reads.length
  a.takeSent()
  a.readIndex(before + 1)
  const asked = only(a.takeSent(), 'heartbeat').length > 0
  expect(asked).toBe(a.reads.length === before)
  return !asked
}

describe('thesis 6.4.1 leases: the leader', () => {
  test('a leader with a lease serves reads without sending heartbeats', () => {
    const a = leader()
    expect(serves(a)).toBe(true)
    expect(a.reads).toEqual([{ id: 1, index: 3 }])
    expect(a.receive(readIndex({ from: 'c', term: 2, id: 7 }))).toMatchObject([
      { type: 'read-index-reply', to: 'c', id: 7, index: 3 },
    ])
  })

  test.each([
    [0, 1000],
    [0.2, 800],
    [0.5, 500],
  ])('with maxClockDrift %d, the lease lasts %d ms', (maxClockDrift, leaseMs) => {
    const a = leader({ maxClockDrift })
    a.clock(1000 + leaseMs - 1)
    expect(serves(a)).toBe(true)
    a.clock(1000 + leaseMs)
    expect(serves(a)).toBe(false)
  })

  test('starts the lease when the heartbeat was sent, not when the reply arrived', () => {
    const a = leader()
    a.clock(1100)
    const [sent] = only(a.tick(), 'heartbeat')
    a.clock(1850)
    a.receive(heartbeatReply({ from: 'c', term: 2, round: sent!.round }))
    a.clock(1899)
    expect(serves(a)).toBe(true)
    a.clock(1900)
    expect(serves(a)).toBe(false)
  })

  test('an unacknowledged heartbeat does not extend the lease', () => {
    const a = leader()
    a.clock(1500)
    a.tick()
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    a.clock(1800)
    expect(serves(a)).toBe(false)
  })

  test('renews the lease with every heartbeat', () => {
    const a = leader()
    for (let now = 1100; now < 9000; now += 100) {
      a.clock(now)
      const [sent] = only(a.tick(), 'heartbeat')
      a.receive(heartbeatReply({ from: 'b', term: 2, round: sent!.round }))
      expect(serves(a)).toBe(true)
    }
  })

  test('does not serve reads until an entry from its own term is committed', () => {
    const a = elected()
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    a.receive(heartbeatReply({ from: 'c', term: 2, round: 1 }))
    a.readIndex(1)
    expect(a.reads).toEqual([])
    a.receive(accepted({ from: 'b', term: 2, index: 3, round: 1 }))
    expect(a.reads).toEqual([{ id: 1, index: 3 }])
  })

  test('has no lease until a majority acknowledges a heartbeat in the current term', () => {
    const a = elected()
    a.receive(accepted({ from: 'b', term: 2, index: 3, round: 0 }))
    expect(a.raft.commitIndex).toBe(3)
    expect(serves(a)).toBe(false)
  })

  test('a reply does not renew the lease unless it grants the full lease duration', () => {
    const a = elected()
    a.receive(accepted({ from: 'b', term: 2, index: 3, round: 1 }))
    expect(serves(a)).toBe(false)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1, promiseMs: 999 }))
    a.receive(heartbeatReply({ from: 'c', term: 2, round: 1, promiseMs: 0 }))
    expect(serves(a)).toBe(false)
    a.receive(heartbeatReply({ from: 'c', term: 2, round: 1, promiseMs: 1000 }))
    expect(serves(a)).toBe(true)
  })

  test('keeps sending heartbeats under write load to renew the lease', () => {
    const a = leader()
    for (let index = 4; index < 10; index++) {
      a.propose('x')
      const [sent] = only(a.tick(), 'heartbeat')
      expect(sent).toMatchObject({ to: 'b' })
      a.receive(accepted({ from: 'b', term: 2, index }))
    }
  })

  test('a lease needs a majority of both the old and the new voters during joint consensus', () => {
    const a = leader({}, withLearners('d', 'e'))
    acknowledge(a, 'd', 'e')
    const promote = (id: string) => ({ type: 'promote-learner', id }) as const
    const remove = (id: string) => ({ type: 'remove', id }) as const
    expect(serves(a)).toBe(true)
    a.input((raft) =>
      raft.changeMembership([remove('b'), remove('c'), promote('d'), promote('e')], null),
    )
    expect(serves(a)).toBe(false)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 2 }))
    expect(serves(a)).toBe(false)
    a.receive(heartbeatReply({ from: 'd', term: 2, round: 1 }))
    expect(serves(a)).toBe(true)
  })

  test('does not serve reads from a lease that expired during a process pause', () => {
    const a = leader()
    a.clock(60_000)
    a.readIndex(1)
    expect(a.reads).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([])
    a.receive(heartbeat({ from: 'c', term: 3 }))
    expect(a.reads).toEqual([{ id: 1, index: -1 }])
  })

  test('disables the lease for the rest of the term when sending TimeoutNow', () => {
    const a = leader()
    a.receive(accepted({ from: 'c', term: 2, index: 3, round: 1 }))
    const left = a.input((raft) => raft.transferLeadership('c'))
    expect(left).toBe('c')
    expect(only(a.takeSent(), 'timeout-now')).toHaveLength(1)
    expect(serves(a)).toBe(false)
    // Let the leadership transfer time out. The lease must stay disabled, because the target could
    // still receive the TimeoutNow message.
    for (let now = 1100; now <= 2500; now += 100) {
      a.clock(now)
      const [sent] = only(a.tick(), 'heartbeat')
      a.receive(heartbeatReply({ from: 'b', term: 2, round: sent!.round }))
    }
    expect(a.raft.transferring).toBe(false)
    expect(a.raft.role).toBe('leader')
    expect(serves(a)).toBe(false)
  })

  test('keeps its lease while the target of a leadership transfer is catching up', () => {
    const a = leader()
    a.input((raft) => raft.transferLeadership('c'))
    expect(a.raft.transferring).toBe(true)
    expect(serves(a)).toBe(true)
  })

  test('acquires a new lease after re-election', () => {
    const a = leader()
    a.input((raft) => raft.transferLeadership('b'))
    a.receive(heartbeat({ from: 'b', term: 3 }))
    a.clock(5000)
    a.lead()
    expect(a.raft.role).toBe('leader')
    a.receive(accepted({ from: 'b', term: 4, index: 4, round: 99 }))
    expect(serves(a)).toBe(false)
    a.receive(heartbeatReply({ from: 'b', term: 4, round: 2 }))
    expect(serves(a)).toBe(true)
  })

  test('does not use leases if the reads option is "quorum"', () => {
    const a = leader({ reads: 'quorum' })
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(serves(a)).toBe(false)
  })
})

describe('thesis 6.4.1 leases: the follower', () => {
  /** Creates a follower whose last contact with b, the leader of term 2, was at 5000 ms. */
  function follower(options: ServerOptions = {}): Server {
    const a = founded({ term: 2 }, { ...LEASES, ...options })
    a.clock(5000)
    a.receive(heartbeat({ from: 'b', term: 2 }))
    return a
  }

  const wanted = (a: Server, term: number): boolean =>
    a
      .receive(requestVote({ from: 'c', term, last: [9, 9] }))
      .some((left) => 'granted' in left && left.granted)

  test('heartbeat replies include the lease duration', () => {
    const promised = (options: ServerOptions): unknown =>
      founded({ term: 2 }, options).receive(heartbeat({ from: 'b', term: 2 }))
    expect(promised(LEASES)).toMatchObject([{ type: 'heartbeat-reply', promiseMs: 1000 }])
    expect(promised({ ...LEASES, electionTicks: 7 })).toMatchObject([{ promiseMs: 700 }])
    expect(promised({})).toMatchObject([{ type: 'heartbeat-reply', promiseMs: 0 }])
  })

  test("a follower's lease expiry depends on elapsed time, not on the tick count", () => {
    const a = follower()
    a.clock(5999)
    for (let tick = 0; tick < 30; tick++) a.input((raft) => raft.tick())
    expect(a.raft.role).toBe('follower')
    expect(wanted(a, 3)).toBe(false)
    expect(a.raft.term).toBe(2)
    a.clock(6000)
    expect(wanted(a, 3)).toBe(true)
  })

  test("a follower does not vote while the leader's lease is valid, even in a higher term", () => {
    const a = follower()
    a.receive(preVoteReply({ from: 'c', term: 8 }, false))
    expect([a.raft.term, a.raft.leader]).toEqual([8, null])
    expect(wanted(a, 8)).toBe(false)
    expect(wanted(a, 9)).toBe(false)
    const answers = a.receive(preVote({ from: 'c', term: 8, last: [9, 9] }))
    expect(answers).toMatchObject([{ granted: false }])
    a.clock(6000)
    expect(wanted(a, 8)).toBe(true)
  })

  test("a follower does not campaign while the leader's lease is valid", () => {
    const a = follower()
    a.input((raft) => raft.campaign())
    expect(a.raft.role).toBe('follower')
    a.tick(40)
    expect(a.raft.role).toBe('follower')
    a.clock(6000)
    a.tick(1)
    expect(a.raft.role).toBe('pre-candidate')
  })

  test('a lease does not prevent a leadership transfer', () => {
    const a = follower()
    const vote = a.receive(requestVote({ from: 'c', term: 3, last: [9, 9], transfer: true }))
    expect(vote).toMatchObject([{ granted: true }])
    const b = follower()
    b.receive(timeoutNow({ from: 'b', term: 2 }))
    expect(b.raft.role).toBe('candidate')
  })

  test('a follower refuses to vote for an election timeout after receiving AppendEntries', () => {
    const a = founded({ term: 2 }, LEASES)
    a.clock(5000)
    a.receive(appendEntries({ from: 'b', term: 2, prev: [1, 1] }))
    a.clock(5999)
    expect(wanted(a, 3)).toBe(false)
  })

  test('a restarted follower waits an election timeout before voting', () => {
    const a = follower()
    a.clock(5500)
    a.crash()
    a.clock(6400)
    expect(wanted(a, 3)).toBe(false)
    a.clock(6500)
    expect(wanted(a, 3)).toBe(true)
  })

  test('a node that starts for the first time can vote immediately', () => {
    const a = new Server({ ...LEASES, membership: voters('a', 'b', 'c') })
    expect(a.receive(requestVote({ from: 'c', term: 3, last: [1, 1] }))).toMatchObject([
      { granted: true },
    ])
  })

  test('forgetLeader has no effect when leases are enabled', () => {
    const a = follower()
    expect(a.input((raft) => raft.forgetLeader())).toBe(false)
    expect(a.raft.leader).toBe('b')
  })
})

describe('thesis 6.4.1 leases: leader and followers', () => {
  test.each([
    [1, 1],
    [1, 1.24],
    [0.81, 1],
    [1.2, 0.9],
  ])(
    'no new leader is elected during a lease (leader clock rate: %d, follower clock rate: %d)',
    (slow, fast) => {
      const cluster = new Cluster(['a', 'b', 'c'], LEASES)
      const rates = { a: slow, b: fast, c: fast }
      const ticks = { a: 0, b: 0, c: 0 }
      const ids = ['a', 'b', 'c'] as const
      const pass = (now: number): void => {
        for (const id of ids) {
          const own = now * rates[id]
          cluster.at(id).clock(own)
          for (; ticks[id] < Math.floor(own / 100); ticks[id] += 1)
            cluster.at(id).input((raft) => raft.tick())
        }
        cluster.stabilize()
      }
      const leads = (id: string): boolean => cluster.at(id).raft.role === 'leader'
      cluster.elect('a')
      for (let now = 0; now < 2000; now += 10) pass(now)
      cluster.isolate('a')
      let served = 0
      for (let now = 2000; now < 9000; now += 10) {
        pass(now)
        const servesAlone = leads('a') && serves(cluster.at('a'))
        if (leads('b') || leads('c')) expect(servesAlone).toBe(false)
        else if (servesAlone) served = now
      }
      expect(leads('b') || leads('c')).toBe(true)
      expect(served).toBeGreaterThan(2500)
    },
  )

  test('leases require a clock', () => {
    const start = (init: Partial<RaftInit>) => () =>
      new Raft({
        id: 'a',
        options: resolveOptions(LEASES),
        stored: new Disk().load(),
        bootstrap: null,
        appliedIndex: 0,
        random: () => 0,
        ...init,
      })
    expect(start({})).toThrow(RangeError)
    expect(start({ now: 0 })).not.toThrow()
  })
})
