import type { KvStateMachine } from '@coracle/kv-state-machine'
import { Faults } from '../harness/faults.ts'
import { Clients, type Shared } from './clients.ts'
import { type Deployment, listOf } from './deployment.ts'
import { History } from './history.ts'
import type { Configuration, Host } from './host.ts'

const FAULT_TIMEOUTS = 10

/** Runs lease, watch and mirror clients on three members, under faults. */
export async function runClients(deployment: Deployment): Promise<void> {
  const { world } = deployment
  const { clock, network, random, timing } = world
  const hosts = ['a', 'b', 'c'].map((id) => deployment.create(id))
  const clients = new Map<string, Clients>()
  const shared: Shared = {
    world,
    history: new History(),
    deletedLeases: new Set(),
    leaseChecks: new Map(),
    cursors: new Map(),
    isWriting: true,
  }
  const configuration: Configuration = {
    membership: listOf(hosts),
    isInMemory: random.chance(0.6),
    autoCompaction: { mode: 'periodic', retentionMs: random.pick([1, 1, 5]) * timing.electionMs },
    onCreate: (stateMachine) => observe(shared, stateMachine),
    onStart(process, kv, stateMachine) {
      const started = new Clients(shared, process, kv, stateMachine)
      clients.set(process.address, started)
      started.start()
    },
  }
  await deployment.start(hosts, () => configuration, 0)
  const faults = new Faults<Host>(world, {
    hosts: () => hosts,
    start: (host) => host.resume(),
    maxTimeouts: 5,
    extra: {
      // Never shorten a pause, because the timers that it has delayed would fire after its end.
      pause: (host, ms) => host.pause(Math.max(ms, (host.process?.pausedUntilMs ?? 0) - clock.now)),
    },
  })
  /** The worst case for a lease: a confirmation arrives late, and no renewal follows it. */
  const delayResponses = async (): Promise<void> => {
    await world.sleepTimeouts(1.5 + random.next())
    const followers = hosts.filter(({ kv }) => kv?.node.status().role !== 'leader')
    const { address } = random.pick(followers.length > 0 ? followers : hosts)
    const delayMs = (0.5 + 0.7 * random.next()) * timing.electionMs
    world.record('fault: late responses', `${address} by ${Math.round(delayMs)} ms`)
    for (const other of hosts) network.slowDown(other.address, address, delayMs)
    clients.get(address)?.addLeaseHolder()
    await world.sleepTimeouts(0.7 + random.next())
    for (const other of hosts) network.cut(address, other.address)
    await world.sleepTimeouts(1)
    // The member also falls behind the leader's log and history.
    for (const other of hosts) network.cut(other.address, address)
    await world.sleepTimeouts(2.5)
    network.heal()
  }
  await faults.during(async () => {
    while (clock.now < FAULT_TIMEOUTS * timing.electionMs) await delayResponses()
  }, 4)
  shared.isWriting = false
  await world.eventually('every watch and mirror caught up', () =>
    hosts.every(({ kv, address }) => kv !== null && clients.get(address)?.isCaughtUp),
  )
}

function observe({ history, deletedLeases, leaseChecks }: Shared, machine: KvStateMachine): void {
  history.follow(machine)
  machine.followLeases({
    ended(id) {
      if (!deletedLeases.has(id)) leaseChecks.get(id)?.()
      deletedLeases.add(id)
    },
    renewed() {},
    checkpointed() {},
    restored() {},
  })
}
