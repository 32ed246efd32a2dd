import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, test } from 'vitest'
import { resolveOptions } from '../src/options.ts'
import type { NodeId } from '../src/types.ts'
import { Cluster, to } from './support/cluster.ts'
import { preVote, text } from './support/messages.ts'
import type { ServerOptions } from './support/server.ts'
import { World } from './support/world.ts'

/** The default election timeout, in ticks. */
const T = 10

type Priorities = Readonly<Record<NodeId, number>>

function ledByA(priorities: Priorities, options: ServerOptions = {}): Cluster {
  const cluster = new Cluster(Object.keys(priorities), (id) => ({
    ...options,
    leaderPriority: priorities[id]!,
  }))
  cluster.campaign('a')
  cluster.stabilize()
  return cluster
}

/** The leader of the latest term. */
function leaderOf({ servers }: Cluster): NodeId | undefined {
  const leaders = [...servers.values()].filter(({ raft }) => raft.role === 'leader')
  return leaders.toSorted((a, b) => b.raft.term - a.raft.term)[0]?.id
}

function ticksUntil(cluster: Cluster, isDone: () => boolean): number {
  for (let ticks = 1; ticks <= 1_000 * T; ticks++) {
    cluster.tick()
    if (isDone()) return ticks
  }
  return Infinity
}

function ticksUntilLeader(cluster: Cluster, id: NodeId): number {
  return ticksUntil(cluster, () => leaderOf(cluster) === id)
}

function countTimeoutsNow({ servers }: Cluster): number {
  return [...servers.values()]
    .flatMap(({ events }) => events)
    .filter((event) => event.type === 'message-sent' && event.message === 'timeout-now').length
}

describe('priority-based leadership transfer', () => {
  test('moves leadership to the highest-priority node after five election timeouts', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 3, d: 2, e: 0 })
    expect(ticksUntilLeader(cluster, 'c')).toBe(5 * T)
    cluster.tick(50 * T)
    expect([leaderOf(cluster), countTimeoutsNow(cluster)]).toEqual(['c', 1])
  })

  test('a leader with priority 0 transfers leadership after one election timeout', () => {
    expect(ticksUntilLeader(ledByA({ a: 0, b: 1, c: 0 }), 'b')).toBe(T)
  })

  test("the leader detects a follower's priority change under write load", () => {
    const cluster = ledByA({ a: 1, b: 1, c: 1 })
    const writeAndTick = (): void => {
      cluster.propose('a', 'x')
      cluster.stabilize()
      cluster.tick()
    }
    for (let tick = 0; tick < 5 * T; tick++) writeAndTick()
    cluster.at('b').input((raft) => raft.reconfigure(resolveOptions({ leaderPriority: 2 })))
    writeAndTick()
    expect(leaderOf(cluster)).toBe('b')
  })

  test('no proposals are lost or duplicated during the leadership transfer', async () => {
    await using world = await World.of(['a', 'b', 'c'])
    await world.restart('b', { leaderPriority: 2 })
    const proposals: Promise<unknown>[] = []
    for (let tick = 0; tick < 6 * T; tick++) {
      for (const { node } of world.members.values())
        proposals.push(node.propose(text(`${node.id}${tick}`)))
      await world.tick()
    }
    await Promise.all(proposals)
    const { node, machine } = world.at('b')
    expect([node.status().role, machine.state.length]).toEqual(['leader', proposals.length])
  })
})

describe('a leader', () => {
  test.each([0, 1, 7])('keeps leadership if all nodes have priority %i', (priority) => {
    const cluster = ledByA({ a: priority, b: priority, c: priority })
    cluster.tick(20 * T)
    expect([leaderOf(cluster), countTimeoutsNow(cluster)]).toEqual(['a', 0])
  })

  test('does not transfer leadership to a higher-priority node that keeps disconnecting', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 })
    for (let round = 0; round < 5; round++) {
      cluster.tick(3 * T)
      cluster.isolate('b')
      cluster.tick(T + 1)
      cluster.heal()
    }
    expect(countTimeoutsNow(cluster)).toBe(0)
    expect(ticksUntilLeader(cluster, 'b')).toBeLessThanOrEqual(6 * T)
  })

  test('does not transfer leadership to a higher-priority node whose state machine is lagging', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 }, { maxPromotionLag: 2 })
    cluster.at('b').slowMachine = true
    cluster.propose('a', 'x', 'y', 'z')
    cluster.tick(10 * T)
    expect(countTimeoutsNow(cluster)).toBe(0)
    cluster.at('b').apply()
    expect(ticksUntilLeader(cluster, 'b')).toBe(2)
  })

  test('does not transfer leadership to a higher-priority node whose state machine is stuck', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 })
    cluster.at('b').slowMachine = true
    cluster.propose('a', 'x')
    cluster.tick(10 * T)
    expect(countTimeoutsNow(cluster)).toBe(0)
    cluster.at('b').apply()
    expect(ticksUntilLeader(cluster, 'b')).toBe(2)
  })

  test('keeps accepting proposals if a higher-priority node has a hung disk', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 })
    cluster.at('b').slowDisk = true
    for (let tick = 0; tick < 10 * T; tick++) {
      cluster.propose('a', 'x')
      cluster.tick()
    }
    expect(leaderOf(cluster)).toBe('a')
  })

  test('does not transfer leadership to a higher-priority node whose last disk write was slow', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 })
    // Lets the members save the commit index, so that the slow write is the last one.
    cluster.tick(2)
    const preferred = cluster.at('b')
    preferred.slowDisk = true
    cluster.propose('a', 'x')
    cluster.tick(T + 3)
    preferred.slowDisk = false
    preferred.persist()
    cluster.tick(10 * T)
    expect(countTimeoutsNow(cluster)).toBe(0)
    cluster.propose('a', 'y')
    expect(ticksUntilLeader(cluster, 'b')).toBeLessThan(T)
  })

  test('does not transfer leadership to a higher-priority node whose log is far behind', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 }, { maxPromotionLag: 2 })
    cluster.tick(5 * T - 1)
    cluster.at('b').slowDisk = true
    cluster.propose('a', 'x', 'y', 'z')
    cluster.tick(2)
    expect(cluster.at('a').raft.transferring).toBe(false)
  })

  test('does not transfer leadership during a membership change', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 })
    const leader = cluster.at('a')
    cluster.tick(4 * T)
    leader.slowMachine = true
    const peer = { id: 'd', address: 'd' }
    leader.input((raft) => raft.changeMembership([{ type: 'add-learner', peer }], null))
    cluster.tick(4 * T)
    expect(countTimeoutsNow(cluster)).toBe(0)
    leader.apply()
    expect(ticksUntilLeader(cluster, 'b')).toBe(1)
  })

  test('does not transfer leadership to a higher-priority learner', () => {
    const cluster = ledByA({ a: 1, b: 2, c: 1 })
    cluster
      .at('a')
      .input((raft) => raft.changeMembership([{ type: 'demote-voter', id: 'b' }], null))
    cluster.tick(10 * T)
    expect([leaderOf(cluster), countTimeoutsNow(cluster)]).toEqual(['a', 0])
  })
})

describe('leadership transfer backoff', () => {
  function crashAndReturn(cluster: Cluster): number {
    cluster.crash('a')
    cluster.restart('a')
    for (const id of ['b', 'c']) cluster.at(id).input((raft) => raft.peerDown('a'))
    cluster.stabilize()
    return ticksUntilLeader(cluster, 'a') / T
  }

  test('leadership transfers to a crash-looping node back off exponentially', LONG, () => {
    const cluster = ledByA({ a: 2, b: 1, c: 1 })
    const waits = Array.from({ length: 8 }, () => crashAndReturn(cluster))
    expect(waits).toEqual([5, 10, 20, 40, 80, 160, 320, 320])
    cluster.tick(60 * T)
    expect(crashAndReturn(cluster)).toBe(5)
  })

  test('the backoff resets after the target node has been down for a long time', LONG, () => {
    const cluster = ledByA({ a: 2, b: 1, c: 1 })
    crashAndReturn(cluster)
    cluster.crash('a')
    cluster.tick(600 * T)
    cluster.restart('a')
    expect(ticksUntilLeader(cluster, 'a')).toBeLessThan(6 * T)
  })

  test('the backoff applies even if the leader has priority 0', () => {
    const cluster = ledByA({ a: 0, b: 1, c: 0 })
    for (let round = 0; round < 3; round++) {
      expect(ticksUntilLeader(cluster, 'b')).toBe(T * 2 ** round)
      cluster.elect('a')
    }
  })

  test('the backoff persists across a leader change', () => {
    const cluster = ledByA({ a: 1, b: 1, c: 2 })
    ticksUntilLeader(cluster, 'c')
    cluster.elect('b')
    expect(ticksUntilLeader(cluster, 'c')).toBe(10 * T)
  })
})

describe('a node with priority 0', () => {
  test('campaigns later than higher-priority nodes', () => {
    const cluster = ledByA({ a: 1, b: 0, c: 1 })
    cluster.crash('a')
    ticksUntil(cluster, () => leaderOf(cluster) !== 'a')
    expect(leaderOf(cluster)).toBe('c')
    expect(cluster.at('b').events.map(({ type }) => type)).not.toContain('election-started')
  })

  test('a node with priority 0 becomes leader temporarily if no other node is up to date', () => {
    const cluster = ledByA({ a: 2, b: 1, c: 0 }, { random: () => 0 })
    cluster.propose('a', 'x')
    cluster.deliver(to('c'))
    cluster.drop()
    cluster.crash('a')
    expect(ticksUntilLeader(cluster, 'c')).toBe(T + 1)
    expect(ticksUntilLeader(cluster, 'b')).toBe(T)
    expect(cluster.at('b').state).toEqual(['x'])
  })

  test('does not campaign in response to a pre-vote while the leader is active', () => {
    const cluster = ledByA({ a: 1, b: 1, c: 0 })
    const { raft } = cluster.at('c')
    cluster.at('c').receive(preVote({ from: 'b', to: 'c', term: raft.term, last: [1, 1] }))
    cluster.at('c').tick(2 * T - 1)
    expect(raft.role).toBe('follower')
  })

  test('a node with priority 0 is ranked last as a leadership transfer target', () => {
    const cluster = ledByA({ a: 3, b: 0, c: 2, d: 1, e: 1 })
    cluster.crash('c')
    cluster.tick(4)
    expect(cluster.at('a').raft.successors).toEqual(['d', 'e', 'b'])
    expect(cluster.at('a').input((raft) => raft.transferLeadership(null))).toBe('d')
  })
})

describe('when the leader is down', () => {
  function report(cluster: Cluster): void {
    cluster.crash('a')
    for (const id of ['b', 'c']) cluster.at(id).input((raft) => raft.peerDown('a'))
    cluster.collect()
  }

  test('the node with the higher priority is elected if the logs are equal', () => {
    const cluster = ledByA({ a: 2, b: 0, c: 1 })
    report(cluster)
    cluster.stabilize()
    expect(leaderOf(cluster)).toBe('c')
  })

  test('a priority that changes during the election does not make both candidates yield', () => {
    const cluster = ledByA({ a: 3, b: 1, c: 2 })
    report(cluster)
    cluster.at('c').input((raft) => raft.reconfigure(resolveOptions({ leaderPriority: 0 })))
    cluster.stabilize()
    expect(leaderOf(cluster)).toBe('c')
  })

  test('the node with the lower id is elected if messages carry no priority', () => {
    const cluster = ledByA({ a: 1, b: 1, c: 2 })
    report(cluster)
    for (let hop = 0; hop < 10; hop++) {
      cluster.network = cluster.network.map((message) => {
        const { priority: _, ...earlier } = { priority: 0, ...message }
        return earlier
      })
      cluster.deliver()
    }
    expect(leaderOf(cluster)).toBe('b')
  })
})

test.each([-1, 256, 1.5, '2'])('rejects %j as leaderPriority', (leaderPriority) => {
  expect(() => resolveOptions({ leaderPriority: leaderPriority as number })).toThrow(
    /^leaderPriority must be/,
  )
})
