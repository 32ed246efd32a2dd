import { describe, expect, test } from 'vitest'
import { Cluster, ofType } from '../support/cluster.ts'
import {
  accepted,
  appendEntries,
  commands,
  heartbeat,
  heartbeatReply,
  only,
  preVote,
  timeoutNow,
  voters,
} from '../support/messages.ts'
import { type Server, server, type ServerOptions } from '../support/server.ts'

/** Creates a leader in term 2 that has committed its no-op entry. */
function leader(options: ServerOptions = {}): Server {
  const a = server({}, options)
  a.found()
  a.takeSent()
  return a
}

/** Runs one tick in which both followers reply. */
function tick(a: Server): readonly { readonly type: string }[] {
  const left = a.tick()
  for (const from of ['b', 'c']) a.receive(heartbeatReply({ from, term: a.raft.term }))
  return left
}

const stalls = (a: Server): readonly string[] =>
  a.events.flatMap((event) => (event.type === 'leader-stalled' ? [event.why] : []))

describe('a leader with a stalled disk (etcd#15247)', () => {
  function stalled(): Server {
    const a = leader()
    a.slowDisk = true
    a.propose('x')
    expect(a.writing).not.toBe(null)
    return a
  }

  test('transfers leadership to the most up-to-date voter after an election timeout', () => {
    const a = stalled()
    a.receive(accepted({ from: 'c', term: 2, index: 3 }))
    for (let i = 0; i < 10; i++)
      expect(tick(a).map(({ type }) => type)).not.toContain('timeout-now')
    // The successor needs b's vote, so the leader waits for proof that b's disk works.
    const sent = a.receive(accepted({ from: 'b', term: 2, index: 3 }))
    expect(only(sent, 'timeout-now')).toMatchObject([{ to: 'c' }])
    expect(a.propose('y').why).toBe('leadership is being handed over')
    expect(stalls(a)).toEqual(['disk'])
  })

  test('steps down if its disk is stalled for two election timeouts', () => {
    const a = stalled()
    for (let i = 0; i < 19; i++) tick(a)
    expect(a.raft.role).toBe('leader')
    expect(only(a.tick(), 'heartbeat')).toEqual([])
    expect(a.raft.role).toBe('follower')
    expect(a.tick(9)).toEqual([])
  })

  test('does not campaign or accept a leadership transfer until the disk recovers', () => {
    const a = stalled()
    for (let i = 0; i < 20; i++) tick(a)
    a.tick(100)
    expect(a.raft.role).toBe('follower')
    a.receive(heartbeat({ from: 'c', term: 2 }), timeoutNow({ from: 'c', term: 2 }))
    expect([a.raft.role, a.raft.term]).toEqual(['follower', 2])
    expect(a.ignored).toContain('the disk is stalled')
    a.slowDisk = false
    a.persist()
    a.tick(40)
    expect(a.raft.role).toBe('pre-candidate')
  })

  test('remains leader if the disk recovers before TimeoutNow is sent', () => {
    const a = stalled()
    for (let i = 0; i < 12; i++) tick(a)
    expect(a.raft.transferring).toBe(true)
    a.slowDisk = false
    a.persist()
    expect(a.raft.transferring).toBe(false)
    expect(a.propose('y').why).toBe(null)
    for (let i = 0; i < 30; i++) tick(a)
    expect(a.raft.role).toBe('leader')
  })

  test('disk recovery does not cancel a leadership transfer once TimeoutNow is sent', () => {
    const a = stalled()
    for (const from of ['b', 'c']) a.receive(accepted({ from, term: 2, index: 3 }))
    for (let i = 0; i < 10; i++) tick(a)
    a.slowDisk = false
    a.persist()
    expect(a.raft.transferring).toBe(true)
  })

  test('sends TimeoutNow when its own second slow write completes the commit', () => {
    const a = stalled()
    for (let i = 0; i < 12; i++) tick(a)
    a.persist()
    a.propose('y')
    a.receive(accepted({ from: 'b', term: 2, index: 4 }))
    for (let i = 0; i < 12; i++) tick(a)
    expect(only(a.persist(), 'timeout-now')).toMatchObject([{ to: 'b' }])
  })

  test('a leadership transfer caused by a slow disk expires after three election timeouts', () => {
    const a = stalled()
    for (let i = 0; i < 12; i++) tick(a)
    a.persist()
    a.propose('y')
    for (let i = 0; i < 12; i++) tick(a)
    a.persist()
    for (let i = 0; i < 27; i++) tick(a)
    expect(a.raft.transferring).toBe(true)
    tick(a)
    expect(a.raft.transferring).toBe(false)
  })

  test('disk recovery does not cancel a manually requested leadership transfer', () => {
    const a = stalled()
    a.input((raft) => raft.transferLeadership('c'))
    a.slowDisk = false
    a.persist()
    expect(a.raft.transferring).toBe(true)
  })

  test('remains leader if every write completes within an election timeout', () => {
    const a = leader()
    a.slowDisk = true
    for (let round = 0; round < 10; round++) {
      a.propose('x')
      for (let i = 0; i < 9; i++) tick(a)
      a.persist()
    }
    expect(stalls(a)).toEqual([])
    expect(a.raft.role).toBe('leader')
  })

  describe('whose followers report slow writes', () => {
    /** Runs ticks in which the given followers reply, and returns the recipients of TimeoutNow. */
    function run(a: Server, ticks: number, priorities: Record<string, number>): string[] {
      return Array.from({ length: ticks }).flatMap(() => {
        for (const [from, priority] of Object.entries(priorities))
          a.receive({ ...heartbeatReply({ from, term: 2 }), priority })
        return only(a.tick(), 'timeout-now').map(({ to }) => to)
      })
    }
    function replicated(): Server {
      const a = stalled()
      for (const from of ['b', 'c']) a.receive(accepted({ from, term: 2, index: 3 }))
      return a
    }

    test.each([
      ['both', { b: 0, c: 0 }],
      ['one, and the other is down', { b: 0 }],
    ])('remains leader and accepts proposals (%s)', (_, priorities) => {
      const a = replicated()
      run(a, 1, { b: 0, c: 0 })
      expect(run(a, 150, priorities)).toEqual([])
      expect(a.propose('y').why).toBe(null)
    })

    test('transfers leadership once a majority has recovered, and then steps down', () => {
      const a = replicated()
      run(a, 100, { b: 0, c: 0 })
      expect(run(a, 9, { b: 1, c: 1 })).toEqual([])
      expect(run(a, 10, { b: 1, c: 1 })).toEqual(['b'])
      expect(a.raft.role).toBe('leader')
      run(a, 1, { b: 1, c: 1 })
      expect(a.raft.role).toBe('follower')
    })

    test('transfers leadership to the only healthy one after its own write has hung', () => {
      const a = replicated()
      expect(run(a, 45, { b: 0, c: 1 })).toEqual([])
      expect(run(a, 10, { b: 0, c: 1 })).toEqual(['c'])
    })

    test('steps down after its write has hung, if one is healthy and it cannot reach the other', () => {
      const a = stalled()
      run(a, 25, { b: 1, c: 0 })
      run(a, 93, { b: 1 })
      expect(a.raft.role).toBe('leader')
      run(a, 1, { b: 1 })
      expect(a.raft.role).toBe('follower')
    })

    test('is replaced even if a follower is healthy only from time to time', () => {
      const a = replicated()
      for (let round = 0; round < 20; round++) for (const c of [0, 1]) run(a, 1, { b: 1, c })
      expect(a.raft.role).toBe('follower')
    })

    test.each([
      ['the rest of the majority', { b: 1, c: 0, d: 0, e: 1 }],
      ['its target', { b: 0, c: 1, d: 1, e: 1 }],
    ])('cancels its transfer if %s turns out to be slow', (_, priorities) => {
      const a = server({ members: voters('a', 'b', 'c', 'd', 'e') })
      a.found()
      a.slowDisk = true
      a.propose('x')
      run(a, 10, { b: 1, c: 1, d: 1, e: 1 })
      expect(a.raft.transferring).toBe(true)
      run(a, 1, priorities)
      expect(a.raft.transferring).toBe(false)
    })

    test('cancels its transfer, even if a delayed acknowledgement looks healthy', () => {
      const a = stalled()
      run(a, 10, { b: 1, c: 1 })
      expect(a.raft.transferring).toBe(true)
      run(a, 1, { b: 0, c: 0 })
      expect(a.raft.transferring).toBe(false)
      const sent = [...a.receive(accepted({ from: 'b', term: 2, index: 3 })), ...a.tick()]
      expect(only(sent, 'timeout-now')).toEqual([])
    })

    test('steps down once their health is unknown, even without CheckQuorum', () => {
      const a = leader({ checkQuorum: false })
      a.slowDisk = true
      a.propose('x')
      run(a, 30, { b: 0, c: 0 })
      a.tick(40)
      expect(a.raft.role).toBe('follower')
    })
  })

  test('a sole voter with a stalled disk remains leader', () => {
    const members = { ...voters('a', 'l'), voters: ['a'], learners: ['l'] }
    const a = server({ members })
    expect(a.raft.role).toBe('leader')
    a.slowDisk = true
    a.propose('x')
    a.tick(100)
    expect(a.raft.role).toBe('leader')
    expect(stalls(a)).toEqual([])
  })

  test('the cluster elects a new leader without losing committed entries', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.at('a').slowDisk = true
    cluster.propose('a', 'x')
    cluster.tick(12)
    const led = ['b', 'c'].find((id) => cluster.at(id).raft.role === 'leader')
    expect(led).toBeDefined()
    cluster.propose(led!, 'y')
    cluster.stabilize()
    expect(cluster.at(led!).state).toEqual(['x', 'y'])
  })

  test('committed entries count towards maxUncommittedBytes until the leader persists them', () => {
    const a = leader({ maxUncommittedBytes: 1000 })
    a.slowDisk = true
    for (let i = 0; i < 20; i++) {
      a.propose('x')
      for (const from of ['b', 'c']) a.receive(accepted({ from, term: 2, index: a.raft.lastIndex }))
    }
    expect(a.raft.commitIndex).toBe(a.raft.lastIndex)
    expect(a.raft.lastIndex).toBeLessThan(10)
    a.slowDisk = false
    a.persist()
    expect(a.propose('y').accepted).toBe(1)
  })

  test('a follower does not coalesce AppendEntries replies with different results', () => {
    const a = server({}, { slowDisk: true })
    const append = (prev: readonly [number, number], terms: readonly number[]) =>
      appendEntries({
        from: 'b',
        term: 2,
        prev,
        entries: commands(prev[1] + 1, ...terms),
        round: 7,
      })
    a.input((raft) => {
      raft.step(append([1, 1], [2, 2]))
      raft.step(append([2, 9], []))
      raft.step(append([1, 1], [2]))
    })
    const answers = only(a.persist(), 'append-entries-reply')
    expect(answers.map(({ accepted: isAccepted, index }) => [isAccepted, index])).toEqual([
      [true, 3],
      [false, 9],
      [true, 2],
    ])
  })

  test("a follower's reply queue stays bounded while its disk is stalled", () => {
    const a = server({}, { slowDisk: true })
    a.input((raft) => raft.campaign())
    const term = 5
    a.receive(heartbeat({ from: 'b', term }))
    for (let i = 0; i < 100; i++) {
      a.receive(preVote({ from: 'c', term: term + i, last: [9, 9] }))
      a.receive({
        type: 'append-entries',
        from: 'b',
        to: 'a',
        term,
        prevLog: { term: 1, index: 1 },
        entries: [],
        commitIndex: 1,
        round: i,
      })
      a.tick()
    }
    const left = [...a.persist(), ...(a.writing === null ? [] : a.persist())]
    const answers = left.filter(({ type }) => type.endsWith('reply'))
    expect(answers.length).toBeGreaterThan(0)
    expect(answers.length).toBeLessThan(5)
    expect(only(left, 'append-entries-reply').at(-1)).toMatchObject({ round: 99 })
  })
})

describe('a leader whose process was paused (hashi#503)', () => {
  /** Creates a leader that just resumed after pausing for an election timeout. */
  function paused(options: ServerOptions = {}): Server {
    const a = leader({ electionTicks: 10, tickMs: 100, ...options })
    a.clock(500)
    a.clock(1500)
    return a
  }

  test('starts a heartbeat round immediately to confirm its leadership', () => {
    const a = leader()
    a.clock(500)
    expect(a.clock(1499)).toEqual([])
    expect(only(a.clock(2499), 'heartbeat').map(({ to, round }) => [to, round])).toEqual([
      ['b', 1],
      ['c', 1],
    ])
    expect(stalls(a)).toEqual(['process'])
  })

  test('rejects proposals until a majority confirms its leadership', () => {
    const a = paused()
    expect(a.propose('x')).toMatchObject({
      accepted: 0,
      why: 'leadership is in doubt',
    })
    a.receive(heartbeatReply({ from: 'c', term: 2, round: 1 }))
    expect(a.propose('x').accepted).toBe(1)
  })

  test('rejects membership changes until its leadership is confirmed', () => {
    const a = paused()
    const changes = [{ type: 'remove', id: 'c' }] as const
    expect(a.raft.changeMembership(changes, null)).toMatchObject({
      refused: 'not-leader',
      why: 'leadership is in doubt',
    })
    a.receive(heartbeatReply({ from: 'c', term: 2, round: 1 }))
    expect(a.raft.changeMembership(changes, null)).toHaveProperty('index')
  })

  test('replies to heartbeats sent before the pause do not confirm leadership', () => {
    const a = paused()
    a.receive(heartbeatReply({ from: 'b', term: 2 }), accepted({ from: 'c', term: 2, index: 2 }))
    expect(a.propose('x').accepted).toBe(0)
  })

  test('steps down if its leadership is not confirmed within an election timeout', () => {
    const a = paused()
    a.tick(9)
    expect(a.raft.role).toBe('leader')
    a.tick(1)
    expect(a.raft.role).toBe('follower')
  })

  test('restarts its quorum check timer after the pause', () => {
    const a = leader({ electionTicks: 10, tickMs: 100 })
    a.clock(500)
    for (let i = 0; i < 9; i++) tick(a)
    a.clock(1500)
    a.tick(9)
    expect(a.raft.role).toBe('leader')
  })

  test('resends heartbeats until it gets replies', () => {
    const a = paused()
    expect(only(a.tick(), 'heartbeat')).toMatchObject([{ round: 1 }, { round: 1 }])
  })

  test('serves no reads until its leadership is confirmed', () => {
    const a = paused()
    a.readIndex(1)
    expect(a.reads).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    expect(a.reads).toEqual([])
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 2 }))
    expect(a.reads).toEqual([{ id: 1, index: 2 }])
  })

  test('a sole voter resumes immediately after a process pause', () => {
    const a = server({ members: voters('a') })
    a.clock(500)
    a.clock(9999)
    expect(a.propose('x').accepted).toBe(1)
  })

  test('a resumed leader does not disrupt its successor', () => {
    const cluster = new Cluster(['a', 'b', 'c'])
    cluster.elect('a')
    cluster.at('a').clock(1)
    cluster.tick(40, ['b', 'c'])
    const led = ['b', 'c'].find((id) => cluster.at(id).raft.role === 'leader')
    cluster.network = cluster.network.filter((message) => message.to !== 'a')
    cluster.at('a').clock(5000)
    expect(cluster.at('a').propose('lost').accepted).toBe(0)
    cluster.stabilize()
    expect(cluster.at('a').raft.leader).toBe(led)
    expect(cluster.drop(ofType('append-entries'))).toBe(0)
  })

  test('ignores backward clock jumps', () => {
    const a = leader()
    a.clock(5000)
    a.receive(heartbeatReply({ from: 'b', term: 2, round: 1 }))
    a.clock(1000)
    a.clock(5500)
    expect(stalls(a)).toEqual(['process'])
  })

  test('a follower takes no action after a process pause', () => {
    const a = server()
    a.clock(5000)
    expect(a.clock(90_000)).toEqual([])
    expect(a.events.some(({ type }) => type === 'leader-stalled')).toBe(false)
  })
})
