import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { MembershipChange, NodeId } from '../src/types.ts'
import { Cluster } from './support/cluster.ts'
import { Server, type ServerOptions } from './support/server.ts'

const initialMembers = ['a', 'b', 'c'] as const
/**
 * Nodes that can be added to the cluster. The test needs several, because a removed node cannot be
 * added again.
 */
const spareNodes = ['d', 'e', 'f', 'g'] as const
const allNodes = [...initialMembers, ...spareNodes] as const
const id = fc.constantFrom(...allNodes)

const change: fc.Arbitrary<MembershipChange> = fc.oneof(
  fc.record({ type: fc.constant('add-voter' as const), peer: peerOf(id) }),
  fc.record({ type: fc.constant('add-learner' as const), peer: peerOf(id) }),
  fc.record({ type: fc.constant('promote-learner' as const), id }),
  fc.record({ type: fc.constant('demote-voter' as const), id }),
  fc.record({ type: fc.constant('remove' as const), id }),
)

function peerOf(of: fc.Arbitrary<NodeId>): fc.Arbitrary<{ id: NodeId; address: string }> {
  return of.map((name) => ({ id: name, address: name }))
}

/** Random actions, each of which is valid in any cluster state. */
const action = fc.oneof(
  { weight: 14, arbitrary: fc.record({ do: fc.constant('deliver-all' as const) }) },
  { weight: 10, arbitrary: fc.record({ do: fc.constant('deliver' as const), at: fc.nat(20) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('drop' as const), at: fc.nat(20) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('repeat' as const), at: fc.nat(20) }) },
  { weight: 5, arbitrary: fc.record({ do: fc.constant('tick' as const), id, times: fc.nat(12) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('campaign' as const), id }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('propose' as const) }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('transfer' as const) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('crash' as const), id }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('cut' as const), id }) },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('heal' as const) }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('snapshot' as const), id }) },
  {
    weight: 8,
    arbitrary: fc.record({
      do: fc.constant('change' as const),
      changes: fc.array(change, { minLength: 1, maxLength: 3 }),
    }),
  },
)

type Action = typeof action extends fc.Arbitrary<infer Value> ? Value : never

function act(cluster: Cluster, step: Action, count: number): void {
  const { network } = cluster
  const leaders = [...cluster.servers.values()].filter(({ raft }) => raft.role === 'leader')
  switch (step.do) {
    case 'deliver-all':
      cluster.deliver()
      cluster.deliverSnapshots()
      return
    case 'deliver':
    case 'drop':
    case 'repeat': {
      const message = network[step.at % Math.max(1, network.length)]
      if (message === undefined) return
      if (step.do === 'drop') cluster.drop((other) => other === message)
      else cluster.deliver((other) => other === message)
      if (step.do === 'repeat') cluster.network.push(message)
      return
    }
    case 'tick':
      for (let i = 0; i < step.times; i++) cluster.at(step.id).input((raft) => raft.tick())
      return
    case 'campaign':
      cluster.at(step.id).input((raft) => raft.campaign())
      return
    case 'propose':
      for (const leader of leaders) leader.propose(`${leader.id}${count}`)
      return
    case 'transfer':
      for (const leader of leaders) leader.input((raft) => raft.transferLeadership(null))
      return
    case 'crash':
      cluster.crash(step.id)
      cluster.restart(step.id)
      return
    case 'cut':
      cluster.isolate(step.id)
      return
    case 'heal':
      cluster.heal()
      return
    case 'snapshot':
      if (cluster.at(step.id).raft.appliedIndex > 0) cluster.at(step.id).takeSnapshot(1)
      return
    case 'change':
      for (const leader of leaders)
        leader.input((raft) => raft.changeMembership(step.changes, null))
  }
}

/** Without `add-voter`, a walk rarely gains a voter unless it has learners to promote. */
function addLearners(cluster: Cluster): void {
  const changes = spareNodes
    .slice(0, 3)
    .map((name) => ({ type: 'add-learner', peer: { id: name, address: name } }) as const)
  cluster.at('a').input((raft) => raft.changeMembership(changes, null))
  cluster.stabilize()
}

function walk(steps: readonly Action[], options: ServerOptions): Cluster {
  const cluster = new Cluster(initialMembers, options)
  for (const [at, spare] of spareNodes.entries())
    cluster.servers.set(spare, new Server({ ...options, id: spare, random: () => 0.35 + at / 7 }))
  cluster.elect('a')
  if (options.foundsWithMajority !== true) addLearners(cluster)
  for (const [count, step] of steps.entries()) {
    act(cluster, step, count)
    cluster.collect()
  }
  return cluster
}

/** Heals all partitions, then checks that a new command is applied on every member. */
function recover(cluster: Cluster): void {
  cluster.heal()
  const servers = [...cluster.servers.values()]
  const leading = (): readonly Server[] => servers.filter(({ raft }) => raft.role === 'leader')
  for (let i = 0; i < 400 && (i < 12 || leading().length !== 1); i++) cluster.tick(1)
  const [leader] = leading()
  expect(leading()).toHaveLength(1)
  if (leader === undefined) return
  // Let any pending membership change complete. The change may make the leader step down.
  cluster.tick(30)
  const [last] = leading()
  expect(last?.raft.membership.outgoing).toEqual([])
  if (last === undefined) return
  cluster.propose(last.id, 'the end')
  cluster.tick(5)
  for (const peer of last.raft.membership.peers)
    expect(cluster.at(peer.id).state.at(-1)).toBe('the end')
}

const steps = fc.array(action, { minLength: 30, maxLength: 150, size: 'max' })

// Only nodes that trust an empty storage accept `add-voter`.
describe.each([false, true])('foundsWithMajority: %s', (foundsWithMajority) => {
  const options = { foundsWithMajority, maxPromotionLag: 3, minBatchBytes: 0 }

  test('logs stay consistent and the cluster recovers after random membership changes', () => {
    fc.assert(
      fc.property(steps, (taken) => {
        recover(walk(taken, options))
      }),
      { numRuns: 60 },
    )
  })

  test('random membership changes are safe without PreVote and CheckQuorum', () => {
    fc.assert(
      fc.property(steps, (taken) => {
        walk(taken, { ...options, preVote: false, checkQuorum: false })
      }),
      { numRuns: 60 },
    )
  })
})
