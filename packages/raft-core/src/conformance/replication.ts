/**
 * An end-to-end test shared by the conformance suites. It runs a three-node cluster on the
 * implementation under test.
 */
import type { Command } from '../contracts/state-machine.ts'
import type { NodeId } from '../types.ts'
import { type ApplyBench, applyBench, applyEach, type Applying } from './applying.ts'
import { checkEqual, seededBytes } from './check.ts'
import { abandon } from './disk-bench.ts'
import { type Components, RaftCluster } from './raft-cluster.ts'
import { fakeMachine } from './fakes.ts'
import { NODE_IDS } from './transport-cluster.ts'

export const REPLICATION_TEST =
  'three Raft nodes agree after restarts, snapshot transfers and leader changes'

/**
 * The role of each node in each round of the test. The lagging node is stopped during the round, so
 * it must catch up from a snapshot.
 */
const ROLES = [
  { leader: 'a', follower: 'c', lagging: 'b' },
  { leader: 'b', follower: 'a', lagging: 'c' },
  { leader: 'c', follower: 'b', lagging: 'a' },
]
/** The test proposes an initial batch, one batch for each row of `ROLES`, and a final batch. */
const BATCHES = ROLES.length + 2

/**
 * Runs commands through a cluster, and checks the results and final states against a standalone
 * reference state machine.
 */
export async function checkReplication(
  components: Components,
  bench: ApplyBench<Applying> = applyBench({
    create: fakeMachine,
    commands: Array.from({ length: 20 }, (_, at) => seededBytes(at * 7, at)),
  }),
): Promise<void> {
  await using cluster = new RaftCluster(components)
  const reference = await bench.after(0)
  const log: Command[] = []
  let batches = 0

  async function proposeBatch(id: NodeId): Promise<void> {
    const end = Math.ceil((bench.commands.length * ++batches) / BATCHES)
    const proposals = bench.commands.slice(log.length, end).map(async ({ data }) => {
      const { index, term, result } = await cluster.node(id).propose(data)
      return { command: { index, term, data }, result }
    })
    const applied = await cluster.wait(`proposing on ${id}`, Promise.all(proposals))
    applied.sort((a, b) => a.command.index - b.command.index)
    const commands = applied.map(({ command }) => command)
    const results = applied.map(({ result }) => result)
    checkEqual(results, await applyEach(reference, commands), `the results on node ${id}`)
    log.push(...commands)
  }

  async function restartAll(): Promise<void> {
    for (const id of NODE_IDS) await cluster.stop(id)
    for (const id of NODE_IDS) await cluster.start(id)
    cluster.campaign('a')
    await cluster.converge('a')
  }

  async function proposeAndRestart(): Promise<void> {
    await proposeBatch('a')
    await cluster.converge('a')
    await restartAll()
  }

  await restartAll()
  await proposeAndRestart()
  for (const { leader, follower, lagging } of ROLES) {
    await cluster.stop(lagging)
    await proposeBatch(follower)
    await cluster.converge(leader)
    const snapshot = cluster.node(leader).snapshot()
    // Do not wait for the snapshot if the state machine implements `canSnapshot`, because that
    // method can postpone the snapshot indefinitely.
    if ('canSnapshot' in cluster.machines.get(leader)!) abandon(snapshot)
    else await cluster.wait('taking a snapshot', snapshot)
    await cluster.start(lagging)
    await cluster.converge(leader)
    await cluster.wait('transferring leadership', cluster.node(leader).transferLeadership(lagging))
    await cluster.converge(lagging)
  }
  await proposeAndRestart()

  const { lastIndex: index, term } = cluster.node('a').status()
  for (const [id, machine] of cluster.machines) {
    await cluster.stop(id)
    const expected = await bench.after(0)
    await applyEach(expected, log)
    await bench.checkEquivalent(machine, expected, log.length, { index, term })
  }
}
