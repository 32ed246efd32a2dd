import { RaftError } from '@coracle/raft-core'
import type { Fleet } from './fleet.ts'
import type { AnyReplica, Host } from './host.ts'
import { ELECTION_MS } from './plan.ts'
import type { World } from './world.ts'

/**
 * Injects random recoverable faults until `untilMs`, then heals the network and starts any stopped
 * hosts.
 */
export async function injectFaults<Running extends AnyReplica>(
  world: World,
  fleet: Fleet<Running>,
  {
    untilMs,
    onFault,
  }: { readonly untilMs: number; readonly onFault?: (host: Host<Running>) => void },
): Promise<void> {
  const { clock, random, plan, network } = world
  const duration = (): number => random.next() * random.pick([0.1, 2, 6]) * ELECTION_MS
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
  const faults: Readonly<Record<string, (host: Host<Running>) => void>> = {
    restart(host) {
      // Allow the voter count to drop. During a graceful shutdown, unreachable voters may be
      // demoted to preserve quorum.
      fleet.minVoters = Math.min(fleet.minVoters, 3)
      host.restart()
    },
    stall: (host) => world.spawn(host.pause(duration())),
    crash(host) {
      host.crash()
      clock.after(duration(), () => fleet.hosts.includes(host) && host.start())
    },
    'cluster-wide power loss'() {
      for (const host of fleet.hosts) host.crash()
      for (const host of fleet.hosts) host.start()
    },
    partition(host) {
      const isOneWay = random.chance(0.3)
      for (const { address } of fleet.hosts) {
        network.cut(address, host.address)
        if (!isOneWay) network.cut(host.address, address)
      }
      clock.after(duration(), () => network.heal())
    },
    'disk lost'(host) {
      host.wipe()
      host.start()
    },
    leave(host) {
      // Allow the voter count to drop to one, because a cluster that is left with two voters
      // demotes one of them.
      fleet.minVoters = 1
      if (host.replica !== null) world.spawn(host.replica.leave().catch(ignoreExpectedError))
    },
  }
  while (clock.now < untilMs) {
    await clock.sleep(random.exponential(plan.meanFaultMs))
    const host = (random.chance(0.4) ? fleet.leader : undefined) ?? random.pick(fleet.hosts)
    const [name, inject] = random.pick(Object.entries(faults))
    onFault?.(host)
    // Inject `leave` only in the `recovery` scenario. A `leave()` call that fails can still remove
    // the member later, which would break the other scenarios.
    if (name === 'leave' && (plan.scenario !== 'recovery' || host.replica === null)) continue
    if ((name === 'leave' || name === 'disk lost') && !mayLose(host)) continue
    world.record(`fault: ${name}`, host.address)
    inject(host)
  }
  network.heal()
  network.endFaults()
  for (const host of fleet.hosts) {
    host.disk.endFaults()
    host.start()
  }
  // Most scenarios need a stable cluster, so wait for paused hosts to resume and for delayed
  // messages to arrive.
  if (plan.scenario !== 'recovery' && plan.scenario !== 'mistake')
    await clock.sleep(Math.max(6 * ELECTION_MS, plan.network.holdMs))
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
}

function ignoreExpectedError(error: unknown): void {
  if (!(error instanceof RaftError)) throw error
}
