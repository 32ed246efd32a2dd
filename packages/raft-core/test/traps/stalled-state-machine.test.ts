import { describe, expect, test } from 'vitest'
import { Cluster } from '../support/cluster.ts'
import { timeoutNow } from '../support/messages.ts'

const IDS = ['a', 'b', 'c']

/** Starts a cluster that is led by a. The election timeout is 10 ticks. */
function start(priorities: Readonly<Record<string, number>> = {}): Cluster {
  const cluster = new Cluster(IDS, (id) => ({ leaderPriority: priorities[id] ?? 1 }))
  cluster.elect('a')
  return cluster
}

/** Blocks the state machines of `ids`, and commits a command. */
function hang(cluster: Cluster, ...ids: readonly string[]): void {
  for (const id of ids) cluster.at(id).slowMachine = true
  cluster.propose('a', 'x')
  cluster.stabilize()
}

const leaderOf = (cluster: Cluster, id = 'a') => cluster.at(id).raft.leader
const termOf = (cluster: Cluster) => cluster.at('a').raft.term

describe('a leader whose state machine hangs', () => {
  test('transfers leadership after five election timeouts', () => {
    const cluster = start()
    hang(cluster, 'a')
    cluster.tick(50)
    expect(leaderOf(cluster)).toBe('a')
    cluster.tick()
    expect(leaderOf(cluster)).toBe('b')
    expect(cluster.at('a').events.filter(({ type }) => type === 'leader-stalled')).toMatchObject([
      { why: 'state-machine' },
    ])
  })

  test('does not wait longer after other recent transfers', () => {
    const cluster = start()
    for (const [from, to] of ['ab', 'bc', 'ca']) {
      cluster.at(from!).input((raft) => raft.transferLeadership(to!))
      cluster.stabilize()
    }
    expect(leaderOf(cluster)).toBe('a')
    hang(cluster, 'a')
    cluster.tick(51)
    expect(leaderOf(cluster)).toBe('b')
  })

  test.each([1, 0])('skips a follower that hangs too, if both have priority %i', (priority) => {
    const cluster = start({ b: priority, c: priority })
    const term = termOf(cluster)
    hang(cluster, 'a', 'b')
    cluster.tick(200)
    expect([leaderOf(cluster), termOf(cluster)]).toEqual(['c', term + 1])
  })

  test('regains leadership by priority only after it recovers', () => {
    const cluster = start({ a: 9 })
    hang(cluster, 'a')
    const term = termOf(cluster)
    cluster.tick(300)
    expect([leaderOf(cluster), termOf(cluster)]).toEqual(['b', term + 1])
    cluster.at('a').slowMachine = false
    cluster.at('a').apply()
    cluster.tick(5)
    expect(leaderOf(cluster)).toBe('a')
  })

  test('remains leader if only a learner applies entries', () => {
    const cluster = start()
    cluster
      .at('a')
      .input((raft) => raft.changeMembership([{ type: 'demote-voter', id: 'c' }], null))
    cluster.stabilize()
    expect(cluster.at('a').raft.membership.learners).toEqual(['c'])
    hang(cluster, 'a', 'b')
    cluster.tick(200)
    expect(cluster.at('a').events.map(({ type }) => type)).not.toContain('leader-stalled')
  })

  test('accepts proposals between transfers that fail', () => {
    const cluster = start()
    hang(cluster, 'a')
    cluster.tick(50)
    cluster.at('a').input((raft) => raft.tick())
    expect(cluster.drop(({ type }) => type === 'timeout-now')).toBe(1)
    cluster.tick(40)
    cluster.propose('a', 'y')
    cluster.tick(10)
    expect(leaderOf(cluster)).toBe('b')
  })
})

describe('a slow state machine on every member causes no election', () => {
  test.each([15, 55, 200])('if each batch takes %i ticks, in different phases', (ticks) => {
    const cluster = start()
    const term = termOf(cluster)
    hang(cluster, ...IDS)
    for (let now = 1; now <= 3 * ticks + 60; now++) {
      for (const [at, id] of IDS.entries())
        if (now % ticks === Math.floor((at * ticks) / 3)) cluster.at(id).apply()
      if (now % 5 === 0) cluster.propose('a', 'x')
      cluster.tick()
    }
    expect(termOf(cluster)).toBe(term)
  })

  test('if a follower is idle because it has not received the slow command', () => {
    const cluster = start()
    cluster.at('c').slowDisk = true
    cluster.tick()
    hang(cluster, 'a', 'b')
    // Without ticks, c responds but never notices that its write is pending.
    cluster.tick(200, ['a', 'b'])
    expect(cluster.at('a').events.map(({ type }) => type)).not.toContain('leader-stalled')
  })
})

describe('a follower whose state machine hangs', () => {
  function withHungFollower(priorities = {}): Cluster {
    const cluster = start(priorities)
    hang(cluster, 'b')
    cluster.tick(50)
    return cluster
  }

  test('lets a healthy voter campaign first, even one with priority 0', () => {
    const cluster = withHungFollower({ c: 0 })
    cluster.crash('a')
    cluster.tick(30)
    expect(leaderOf(cluster, 'b')).toBe('c')
  })

  test('takes no part in fast failover', () => {
    const cluster = withHungFollower()
    cluster.crash('a')
    for (const id of ['b', 'c']) cluster.at(id).input((raft) => raft.peerDown('a'))
    cluster.stabilize()
    expect(leaderOf(cluster, 'b')).toBe('c')
  })

  test('rejects a leadership transfer', () => {
    const cluster = withHungFollower()
    cluster.at('b').receive(timeoutNow({ from: 'a', to: 'b', term: termOf(cluster) }))
    expect(cluster.at('b').raft.role).toBe('follower')
  })

  test('is elected if only it has the latest log, and then transfers leadership', () => {
    const cluster = withHungFollower()
    cluster.cut(['a', 'c'])
    cluster.propose('a', 'y')
    cluster.stabilize()
    cluster.crash('a')
    cluster.tick(40)
    expect(leaderOf(cluster, 'c')).toBe('b')
    cluster.tick(60)
    expect([leaderOf(cluster, 'c'), cluster.at('c').state]).toEqual(['c', ['x', 'y']])
  })
})
