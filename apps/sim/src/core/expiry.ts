/** Keys with a `ttl` under rolling restarts, outages, the common faults and one wrong wall clock. */
import { Faults } from '../harness/faults.ts'
import { succeeds } from '../harness/requests.ts'
import { type Deployment, leads, listOf } from './deployment.ts'
import { ExpiryClients } from './expiry-clients.ts'
import type { Configuration, Host } from './host.ts'

const RUN_MS = 45_000
const HOUR_MS = 3_600_000
const CLIENTS = 4
const LONG_LIVED = '#long-lived'

type Event =
  | 'rollingRestart'
  | 'transfer'
  | 'outage'
  | 'majorityCrash'
  | 'missedWrites'
  | 'commonFaults'

interface Plan {
  readonly events: readonly Event[]
  readonly sizes: readonly number[]
  /** The errors that one member's wall clock can have. It jumps between them. */
  readonly clockErrorsMs: readonly number[]
  /** How long a key may be seen after its deadline. */
  readonly lateMs: number
}

/**
 * Each plan stays within the documented guarantees. A clock that is behind, or a sole member's, can expire keys
 * early in an outage. A clock that is ahead, or a lag of most members, can expire them late.
 */
const PLANS: Readonly<Record<string, Plan>> = {
  'rolling restarts': {
    events: ['rollingRestart', 'rollingRestart', 'transfer'],
    sizes: [3, 3, 5],
    clockErrorsMs: [0, 40_000, -40_000, HOUR_MS, -HOUR_MS],
    lateMs: 10_000,
  },
  outages: {
    events: ['outage', 'outage', 'majorityCrash', 'missedWrites', 'transfer'],
    sizes: [1, 2, 3, 3, 5],
    clockErrorsMs: [0],
    lateMs: 15_000,
  },
  'all faults': {
    events: ['rollingRestart', 'outage', 'majorityCrash', 'commonFaults', 'commonFaults'],
    sizes: [3, 3, 5],
    clockErrorsMs: [0, 40_000, HOUR_MS],
    lateMs: Infinity,
  },
}

export async function runExpiry(deployment: Deployment): Promise<void> {
  const { world } = deployment
  const { clock, random } = world
  const [name, plan] = random.pick(Object.entries(PLANS))
  world.record(`expiry: ${name}`, 'starts')
  const hosts = Array.from('abcde'.slice(0, random.pick(plan.sizes)), (id) => deployment.create(id))
  const events = new Events(deployment, plan)
  const clients = new ExpiryClients({
    world,
    now: () => events.now(),
    stores: () =>
      hosts.flatMap(({ kv, process }) =>
        (process?.pausedUntilMs ?? 0) > clock.now ? [] : (kv ?? []),
      ),
    lateMs: plan.lateMs,
  })
  const isInMemory = random.chance(0.7)
  const configure = (host: Host): Configuration => ({
    membership: listOf(hosts),
    isInMemory,
    handOver: true,
    timeOfDay: () => events.timeOfDay(host),
    onCreate: (stateMachine) =>
      stateMachine.followLeases({
        ended: (id) => clients.checkEndOf(id),
        renewed() {},
        checkpointed() {},
        restored() {},
      }),
  })
  await deployment.start(hosts, configure, 0)
  // The clock of a member without any expiring key does not count, which could delay the expiry.
  await world.eventually('a long-lived key was written', () =>
    succeeds(hosts[0]?.kv?.put(LONG_LIVED, '', { ttl: 1e6 })),
  )
  await events.awaitRecovery()

  const endMs = clock.now + RUN_MS
  // Calls are rare in some runs, because a store skips its checks after a recent call.
  const pauseMs = random.pick([300, 300, 8_000])
  const runClient = async (): Promise<void> => {
    for (; clock.now < endMs; await clock.sleep(random.exponential(pauseMs)))
      world.spawn(clients.operate())
  }
  for (let count = 0; count < CLIENTS; count++) world.spawn(runClient())
  while (clock.now < endMs) {
    await clock.sleep(random.exponential(4_000))
    const event = random.pick(plan.events)
    world.record(`fault: ${event}`, 'starts')
    await events[event]()
    // These are the first calls after an outage.
    for (let count = 0; count < 2 * CLIENTS; count++) world.spawn(clients.operate())
    await events.awaitRecovery()
  }
}

class Events {
  readonly #deployment: Deployment
  readonly #plan: Plan
  readonly #wrongHost: Host
  #clockErrorMs = 0
  #skippedMs = 0

  constructor(deployment: Deployment, plan: Plan) {
    this.#deployment = deployment
    this.#plan = plan
    this.#wrongHost = deployment.world.random.pick(deployment.hosts)
    this.#setClock()
  }

  now(): number {
    return Date.UTC(2027, 0) + this.#deployment.world.clock.now + this.#skippedMs
  }

  timeOfDay(host: Host): number {
    return this.now() + (host === this.#wrongHost ? this.#clockErrorMs : 0)
  }

  async rollingRestart(): Promise<void> {
    const { world, hosts } = this.#deployment
    for (const host of world.random.shuffle(hosts)) {
      if (world.random.chance(0.3)) host.crash()
      else await host.close()
      await world.clock.sleep(world.random.pick([100, 1_000, 15_000]))
      this.#setClock()
      host.resume()
      await this.awaitRecovery()
    }
  }

  async transfer(): Promise<void> {
    this.#setClock()
    await succeeds(this.#deployment.hosts.find(leads)?.kv?.node.transferLeadership())
  }

  /** The monotonic clocks miss most of the downtime, as they would in new processes. */
  async outage(): Promise<void> {
    const { world, hosts } = this.#deployment
    for (const host of hosts) host.crash()
    this.#skippedMs += world.random.pick([0, 10_000, 30_000, 72 * HOUR_MS])
    this.#setClock()
    const delays = [0, 0, 2_000]
    await Promise.all(
      hosts.map((host) => world.clock.sleep(world.random.pick(delays)).then(() => host.resume())),
    )
  }

  async majorityCrash(): Promise<void> {
    const { world, hosts } = this.#deployment
    const majority = world.random.shuffle(hosts).slice(0, Math.floor(hosts.length / 2) + 1)
    for (const host of majority) host.crash()
    await world.clock.sleep(world.random.pick([100, 25_000]))
    for (const host of majority) host.resume()
  }

  /** The only member that keeps running has missed the last writes before an outage. */
  async missedWrites(): Promise<void> {
    const { world, hosts } = this.#deployment
    if (hosts.length < 3) return
    const survivor = world.random.pick(hosts)
    const others = hosts.filter((host) => host !== survivor)
    for (const { address } of others) world.network.partition(survivor.address, address)
    await world.clock.sleep(6_000)
    for (const host of others) host.crash()
    await world.clock.sleep(25_000)
    world.network.heal()
    for (const host of others) host.resume()
  }

  async commonFaults(): Promise<void> {
    const { world, hosts } = this.#deployment
    const target = { hosts: () => hosts, start: (host: Host) => host.resume(), isWithoutDns: true }
    await new Faults(world, target).during(() => world.sleepTimeouts(12))
  }

  async awaitRecovery(): Promise<void> {
    const { world, hosts } = this.#deployment
    for (const host of hosts)
      await world.eventually(`${host.id} served a read`, () => succeeds(host.kv?.get(LONG_LIVED)))
  }

  #setClock(): void {
    const { world } = this.#deployment
    if (world.random.chance(0.5)) return
    this.#clockErrorMs = world.random.pick(this.#plan.clockErrorsMs)
    if (this.#clockErrorMs !== 0)
      world.record('fault: wall clock set', `${this.#wrongHost.id} by ${this.#clockErrorMs} ms`)
  }
}
