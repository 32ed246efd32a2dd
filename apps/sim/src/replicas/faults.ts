import { type Fault, Faults } from '../harness/faults.ts'
import { succeeds } from '../harness/requests.ts'
import type { Fleet } from './fleet.ts'
import type { AnyReplica, Host } from './host.ts'
import { ELECTION_MS } from './plan.ts'
import type { World } from './world.ts'

/**
 * Injects the common faults, graceful restarts and disk losses for `plan.faultsMs`. Then ends the
 * faults of the network and disks, and starts any stopped hosts.
 */
export async function injectFaults<Running extends AnyReplica>(
  world: World,
  fleet: Fleet<Running>,
  onFault?: (host: Host<Running>) => void,
): Promise<void> {
  const { clock, random, plan, network } = world
  /**
   * The last member affected by a `disk lost` or `leave` fault. These two faults are suspended
   * until the member has been replaced.
   */
  let lost: { readonly host: Host<Running>; readonly id: string } | null = null
  const mayLose = (host: Host<Running>): boolean => {
    if (lost !== null && (lost.host.replica === null || lost.host.id === lost.id)) return false
    lost = { host, id: host.id }
    return true
  }
  const extra: Record<string, Fault<Host<Running>>> = {
    async restart(host) {
      // Allow the voter count to drop. During a graceful shutdown, unreachable voters may be
      // demoted to preserve quorum.
      fleet.minVoters = Math.min(fleet.minVoters, 3)
      host.restart()
    },
    async 'disk lost'(host) {
      if (!mayLose(host)) return
      host.wipe()
      host.start()
    },
  }
  // A `leave()` call that fails can still remove the member later, which would break the other
  // scenarios.
  if (plan.scenario === 'recovery')
    extra['leave'] = async (host) => {
      if (host.replica === null || !mayLose(host)) return
      // Allow the voter count to drop to one, because a cluster that is left with two voters
      // demotes one of them.
      fleet.minVoters = 1
      world.spawn(succeeds(host.replica.leave()))
    }
  const faults = new Faults(world, {
    hosts: () => fleet.hosts,
    start: (host) => host.start(),
    pickHost() {
      const host = (random.chance(0.4) ? fleet.leader : undefined) ?? random.pick(fleet.hosts)
      onFault?.(host)
      return host
    },
    maxTimeouts: 6,
    extra,
  })
  await faults.during(() => clock.sleep(plan.faultsMs), plan.meanFaultMs / ELECTION_MS)
  network.endFaults()
  for (const host of fleet.hosts) {
    host.disk.endFaults()
    host.start()
  }
  // Most scenarios need a stable cluster, so wait for delayed messages to arrive.
  if (plan.scenario !== 'recovery' && plan.scenario !== 'mistake')
    await clock.sleep(Math.max(3 * ELECTION_MS, plan.network.holdMs))
}

/**
 * Injects faults during cluster bootstrap. When a host responds to a request, the response may be
 * delayed, and the host may crash or lose its disk.
 */
export async function disruptBootstrap<Running extends AnyReplica>(
  world: World,
  fleet: Fleet<Running>,
): Promise<void> {
  const { clock, random, plan, network } = world
  const loseDisk = (host: Host<Running>): void => {
    world.record('fault: disk lost', host.address)
    // Drop the host's in-flight messages. Delivering them after a majority of the disks have been
    // wiped would break Raft's safety assumptions.
    network.dropMessagesFrom(host)
    host.wipe()
  }
  const lossRate = random.pick([0.5, 0.9])
  network.onResponse = (address, reply) => {
    const host = fleet.hosts.find((each) => each.address === address)
    if (host !== undefined && random.chance(reply.includes('"member"') ? lossRate : 0.05))
      clock.after(0, () => {
        if (random.chance(0.8)) loseDisk(host)
        else host.crash()
        host.start()
      })
    return random.chance(0.3) ? random.next() * 2 * ELECTION_MS : 0
  }
  await clock.sleep(3 * plan.faultsMs)
  network.onResponse = () => 0
  network.endFaults()
  for (const host of fleet.hosts) host.disk.endFaults()
}
