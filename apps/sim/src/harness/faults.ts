import type { SimulatedHost } from './host.ts'
import type { HostWorld } from './world.ts'

/** Affects `host`, and resolves when the fault has ended, after about `ms`. */
export type Fault<Host> = (host: Host, ms: number) => Promise<unknown>

/** The hosts of a deployment, and how faults affect them. */
export interface FaultTarget<Host> {
  hosts(): readonly Host[]
  /** Starts a crashed host. Must ignore a host that is up or no longer deployed. */
  start(host: Host): void
  /** Chooses the host for the next fault. Default: a random host. */
  pickHost?(): Host
  /** The longest fault, in election timeouts. Most faults are much shorter. Default: 10. */
  readonly maxTimeouts?: number
  /** Set if the product resolves no names, so that DNS faults would have no effect. */
  readonly isWithoutDns?: boolean
  /** Faults that only this product has, by name. They are mixed with the common faults. */
  readonly extra?: Readonly<Record<string, Fault<Host>>>
}

/**
 * Injects the faults that every deployment must survive without an operator: crashes, power loss,
 * pauses, slow disks, partitions, slow links and DNS failures. Some network faults affect only one of
 * a link's connections. `Invariants` has an example.
 */
export class Faults<Host extends SimulatedHost<unknown>> {
  readonly #world: HostWorld
  readonly #target: FaultTarget<Host>
  readonly #enabled: readonly (readonly [string, Fault<Host>])[]

  constructor(world: HostWorld, target: FaultTarget<Host>) {
    const all = world.random.shuffle(
      Object.entries({ ...commonFaults(world, target), ...target.extra }).filter(
        ([name]) => target.isWithoutDns !== true || !name.startsWith('DNS'),
      ),
    )
    this.#world = world
    this.#target = target
    // A run with few kinds of faults repeats them, which reaches states that a uniform mix does not.
    this.#enabled = all.slice(0, world.random.whole(3, all.length))
  }

  /** Injects one random fault, and resolves when it has ended. Faults can overlap. */
  async inject(host: Host = this.#pickHost()): Promise<void> {
    const { random, timing } = this.#world
    const [name, fault] = random.pick(this.#enabled)
    const timeouts = random.next() * random.pick([1, 4, this.#target.maxTimeouts ?? 10])
    this.#world.record(`fault: ${name}`, host.address)
    await fault(host, timeouts * timing.electionMs)
  }

  /**
   * Injects overlapping faults while `work` runs, on average one per `meanTimeouts` election
   * timeouts. Resolves when `work` and the last fault have ended.
   */
  async during(work: () => Promise<unknown>, meanTimeouts = 2): Promise<void> {
    const world = this.#world
    const injected: Promise<void>[] = []
    let isOver = false
    const scheduleNext = (): void => {
      world.clock.after(world.random.exponential(meanTimeouts * world.timing.electionMs), () => {
        if (isOver) return
        injected.push(this.inject())
        scheduleNext()
      })
    }
    scheduleNext()
    await work()
    isOver = true
    await Promise.all(injected)
  }

  #pickHost(): Host {
    return this.#target.pickHost?.() ?? this.#world.random.pick(this.#target.hosts())
  }
}

function commonFaults<Host extends SimulatedHost<unknown>>(
  world: HostWorld,
  target: FaultTarget<Host>,
): Readonly<Record<string, Fault<Host>>> {
  const { clock, random, network } = world
  const lanes = random.derive('lanes')
  /** Returns the only connection that a fault affects, or null if it affects the whole link. */
  const pickLane = (): 'control' | 'bulk' | null => {
    if (!world.capabilities.hasBulkLane || lanes.chance(0.6)) return null
    const lane = lanes.pick(['control', 'bulk'] as const)
    world.record('fault: only one connection', lane)
    return lane
  }
  const hosts = (): readonly Host[] => target.hosts()
  const crash = async (host: Host, ms: number): Promise<void> => {
    host.crash()
    await clock.sleep(ms)
    target.start(host)
  }
  return {
    crash,
    async 'power loss'(_, ms) {
      await Promise.all(hosts().map((host) => crash(host, random.next() * ms)))
    },
    async 'crash during a write'(host, ms) {
      const { disk } = host
      const written = new Promise<void>((resolve) => {
        disk.beforeWrite = () => clock.sleep(1).finally(resolve)
        clock.after(ms / 2, resolve)
      })
      await written
      disk.beforeWrite = null
      if (host.disk === disk && host.isUp) await crash(host, ms / 2)
    },
    pause: (host, ms) => host.pause(ms),
    async 'slow disk'({ disk }, ms) {
      disk.beforeWrite = () => clock.sleep(random.next() * ms)
      await clock.sleep(ms)
      disk.beforeWrite = null
    },
    async partition({ address }, ms) {
      for (const other of hosts()) if (random.chance(0.8)) network.partition(address, other.address)
      await clock.sleep(ms)
      network.heal()
    },
    async 'one-way partition'({ address }, ms) {
      const isIncoming = random.chance(0.5)
      const lane = pickLane()
      for (const other of hosts()) {
        const [from, to] = isIncoming ? [other.address, address] : [address, other.address]
        if (lane === null) network.cut(from, to)
        else network.cutLane(from, to, lane)
      }
      await clock.sleep(ms)
      network.heal()
    },
    async 'slow links'({ address }, ms) {
      const lane = pickLane()
      for (const other of hosts())
        if (lane === null) network.slowDown(address, other.address, ms / 10)
        else network.delayLane(address, other.address, lane, ms / 2)
      await clock.sleep(ms)
      network.heal()
    },
    async 'DNS fails'({ address }, ms) {
      const isGlobal = random.chance(0.5)
      network.dns.fails = (_, from) => isGlobal || from === address
      await clock.sleep(ms)
      network.dns.endFaults()
    },
    async 'DNS is slow'(_, ms) {
      network.dns.delayMs = ms / 2
      await clock.sleep(ms)
      network.dns.endFaults()
    },
  }
}
