/** Writers outpace the state machines of some nodes, or of all. */
import { bootstrapMembership, type RunningNode, startNode } from '@coracle/raft-core'
import { Faults } from '../harness/faults.ts'
import { SimulatedHost } from '../harness/host.ts'
import { Invariants } from '../harness/invariants.ts'
import { succeeds } from '../harness/requests.ts'
import { encodeWrite, SequenceMachine } from '../harness/sequence-machine.ts'
import type { World } from '../operator/world.ts'

const ELECTION_TICKS = 10
const COMMAND_BYTES = 1_000
const WRITERS = 60
const LOAD_TIMEOUTS = 25
const LIMITS = {
  maxUnappliedBytes: 10 * COMMAND_BYTES,
  maxUncommittedBytes: 10 * COMMAND_BYTES,
  maxMessageBytes: 2 * COMMAND_BYTES,
  maxApplyBytes: 2 * COMMAND_BYTES,
  snapshotBytes: 10 * COMMAND_BYTES,
  keepEntries: 5,
}
/**
 * Allows for the limits above, plus the entries that a node retains while it writes a snapshot to a
 * slow disk, or sends one.
 */
const MAX_LOG_ENTRIES = 150

interface Running {
  readonly node: RunningNode<number>
  readonly machine: SequenceMachine
}
type Host = SimulatedHost<Running, World>

export async function runOverload(world: World): Promise<void> {
  const { random, timing } = world
  const ids = ['a', 'b', 'c', 'd', 'e'].slice(0, random.pick([1, 3, 3, 5]))
  const hosts = ids.map((id): Host => new SimulatedHost(world, id))
  const membership = bootstrapMembership(ids.map((id) => ({ id, address: id })))
  const slowShare = random.pick([0.3, 0.5, 1])
  const slowHosts = new Set(hosts.filter(() => random.chance(slowShare)))

  const start = (host: Host): void => {
    if (host.isUp) return
    host.launch({
      async main(process, ready) {
        const machine = new SequenceMachine(world)
        const commandMs = timing.electionMs * (slowHosts.has(host) ? 0.2 : 0.02)
        const node = await startNode({
          ...LIMITS,
          id: host.address,
          membership,
          storage: host.openStorage(),
          transport: process.transport(host.address),
          environment: process.environment,
          stateMachine: {
            durableIndex: 0,
            apply: (commands) =>
              world.clock.sleep(commands.length * commandMs).then(() => machine.apply(commands)),
            snapshot: () => machine.snapshot(),
            restore: (chunks) => machine.restore(chunks),
          },
          tickMs: timing.electionMs / ELECTION_TICKS,
          electionTicks: ELECTION_TICKS,
          checkInvariants: true,
          onWarning: (message) => world.record('warning', message),
        })
        ready({ node, machine })
        return await node.stopped
      },
      exited: (cause) =>
        world.violated('no unexpected stop', `${host.address} stopped: ${String(cause)}`),
    })
  }
  const invariants = new Invariants(world, {
    hosts: () => hosts,
    leaderView: () => null,
    write: ({ running }, write) =>
      succeeds(running?.node.propose(encodeWrite(write, COMMAND_BYTES))),
    read: async ({ running }) => (await running?.machine.read(running.node)) ?? null,
  })

  for (const host of hosts) start(host)
  await invariants.checkProgress()
  await overload(world, hosts, invariants)
  const faults = new Faults(world, { hosts: () => hosts, start, maxTimeouts: 4 })
  await faults.during(() => overload(world, hosts, invariants), 5)
}

/** Runs writers that never pause, and checks the size of each log. */
async function overload(
  world: World,
  hosts: readonly Host[],
  invariants: Invariants<Host>,
): Promise<void> {
  const endMs = world.clock.now + LOAD_TIMEOUTS * world.timing.electionMs
  const write = async (): Promise<void> => {
    while (world.clock.now < endMs) {
      if (!(await invariants.write(world.random.pick(hosts)))) await world.sleepTimeouts(0.5)
      for (const host of hosts) checkLogSize(host)
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, write))
}

function checkLogSize({ world, address, running }: Host): void {
  const { firstIndex = 0, lastIndex = 0 } = running?.node.status() ?? {}
  if (lastIndex - firstIndex > MAX_LOG_ENTRIES)
    world.violated('bounded log', `${address} has the entries ${firstIndex} to ${lastIndex}`)
}
