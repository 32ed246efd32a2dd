import type { Membership, NodeId } from '@coracle/raft-core'
import type { SimulatedHost } from './host.ts'
import type { Process } from './process.ts'
import type { HostWorld } from './world.ts'

/** A member's identity and membership. */
export interface View {
  readonly id: NodeId
  readonly membership: Pick<Membership, 'removed'>
  /** Null if the member does not know it yet, which exempts it from `one cluster`. */
  readonly clusterId: unknown
}

/** How to use the product that a deployment runs. Writes are identified by numbers from 1. */
export interface Service<Host> {
  hosts(): readonly Host[]
  /** Returns the host's view if it is a leader that accepts requests. */
  leaderView(host: Host): View | null
  /**
   * Sends one write, without retrying, and resolves with whether it was acknowledged. Must call the
   * product before its first `await`, so that writes are issued in the order of their numbers.
   */
  write(host: Host, write: number): Promise<boolean>
  /**
   * Makes a linearizable read. Resolves with all applied writes in the order in which they were
   * applied, or with null if the read failed or the host is down.
   */
  read(host: Host): Promise<readonly number[] | null>
  /** The reason why the product does not guarantee `call order`. Disables that invariant. */
  readonly unorderedBecause?: string
}

/** Clients give up after this many election timeouts, because a crashed host never responds. */
const CLIENT_TIMEOUTS = 5
/** The interval at which leaders are compared, in election timeouts. */
const WATCH_TIMEOUTS = 0.125
/** The mean interval between the checker's own reads, in election timeouts. */
const AUDIT_TIMEOUTS = 3

/**
 * Checks the invariants of every deployment:
 *
 * - `one cluster`: two clusters never serve, unless their leaders could not reach each other.
 * - `no lost write`: a read returns every acknowledged write whose loss no operator has confirmed.
 * - `call order`: the writes that one process was asked to make are applied in that order.
 * - `liveness`: after the faults stop, every host serves writes and reads.
 *
 * From its construction on, the checker compares the leaders and reads from random hosts. When the
 * scenario ends, it writes and reads at every host. A deployment only has to send all of its writes
 * through `write`, `underLoad` or `track`:
 *
 * ```ts
 * const invariants = new Invariants(world, { hosts, leaderView, write, read })
 * const faults = new Faults(world, { hosts, start })
 * await invariants.underLoad(() => faults.during(() => replaceMember()))
 * // A client of the deployment's own, whose write `Service.read` must report too.
 * await invariants.track((write) => transferWithRetries(write))
 * // Before the restored cluster starts.
 * invariants.confirmLoss(writesInBackup)
 * ```
 */
export class Invariants<Host extends SimulatedHost<unknown>> {
  readonly #world: HostWorld
  readonly #service: Service<Host>
  /** Replaced whenever an operator confirms a loss. */
  #acknowledged: number[] = []
  #writes = 0
  /** The process that made each write, for the writes that `call order` applies to. */
  readonly #callers = new Map<number, Process>()
  #isStopped = false
  /** Pairs of cluster IDs that first served together after a partition. */
  readonly #splits = new Set<string>()

  constructor(world: HostWorld, service: Service<Host>) {
    this.#world = world
    this.#service = service
    world.spawn(this.#watchLeaders())
    world.spawn(this.#audit())
    world.finalChecks.push(() => this.finish())
  }

  /** The acknowledged writes that must not be lost. */
  get acknowledged(): readonly number[] {
    return [...this.#acknowledged]
  }

  /** Makes one write, and resolves with whether it was acknowledged. */
  async write(host: Host): Promise<boolean> {
    const tracked = this.track((write) => this.#service.write(host, write), host)
    return (await this.#orTimeout(tracked)) ?? false
  }

  /**
   * Numbers a write that the caller sends, and records its acknowledgement. `send` has no timeout,
   * and resolves with whether the write was acknowledged. If `host` is given, `send` must behave like
   * `Service.write` at that host, and `call order` applies. Otherwise it may retry at any host.
   */
  async track(send: (write: number) => Promise<boolean>, host?: Host): Promise<boolean> {
    const acknowledged = this.#acknowledged
    const write = (this.#writes += 1)
    if (host?.process) this.#callers.set(write, host.process)
    if (!(await send(write))) return false
    acknowledged.push(write)
    this.#world.tally.acknowledged += 1
    return true
  }

  /** Makes one read and checks it. Resolves with the applied writes, or null if the read failed. */
  read(host: Host): Promise<readonly number[] | null> {
    return this.#orTimeout(this.#checkRead(host))
  }

  async #checkRead(host: Host): Promise<readonly number[] | null> {
    const before = this.acknowledged
    const found = await this.#service.read(host)
    if (found === null) return null
    this.#world.tally.reads += 1
    const applied = new Set(found)
    const lost = before.filter((write) => !applied.has(write) && this.#acknowledged.includes(write))
    if (lost.length > 0)
      this.#world.violated('no lost write', `${host.address} lacks the writes ${lost.join()}`)
    if (this.#service.unorderedBecause === undefined) this.#checkOrder(found)
    return found
  }

  #checkOrder(applied: readonly number[]): void {
    const latest = new Map<Process, number>()
    for (const write of applied) {
      const caller = this.#callers.get(write)
      if (caller === undefined) continue
      const previous = latest.get(caller) ?? 0
      if (write < previous)
        this.#world.violated(
          'call order',
          `${caller.address} made write ${write} before ${previous}, which was applied first`,
        )
      latest.set(caller, write)
    }
  }

  /**
   * Records that an operator accepts the loss of all writes so far, including those in flight,
   * except the writes in `kept`.
   */
  confirmLoss(kept: readonly number[]): void {
    this.#world.record('operator: confirm loss', `${kept.length} writes must remain`)
    this.#acknowledged = [...kept]
    this.#writes = Math.max(this.#writes, ...kept)
  }

  /**
   * Makes the final check at `hosts`, and stops checking. Runs by itself at the end of the run. Call
   * it earlier to shut the deployment down, or if some hosts are not expected to serve.
   */
  async finish(hosts: readonly Host[] = this.#service.hosts()): Promise<void> {
    if (this.#isStopped) return
    await this.checkProgress(hosts)
    this.#world.record('check: final reads', `${hosts.length} hosts`)
    this.#isStopped = true
  }

  /** Sends reads and bursts of writes to random hosts while `work` runs. */
  async underLoad(work: () => Promise<unknown>): Promise<void> {
    const world = this.#world
    const load = { isOver: false }
    const run = async (): Promise<void> => {
      while (!load.isOver) {
        const host = world.random.pick(this.#service.hosts())
        await (world.random.chance(0.7) ? this.#writeBurst(host) : this.read(host))
        await world.sleepTimeouts(world.random.exponential(0.5))
      }
    }
    await Promise.all([run(), run(), work().then(() => (load.isOver = true))])
  }

  /** Waits until each host has served a write and a read. Resolves with the last read's result. */
  async checkProgress(hosts: readonly Host[] = this.#service.hosts()): Promise<readonly number[]> {
    let applied: readonly number[] = []
    for (const host of hosts)
      await this.#world.eventually(`${host.address} served a write and a read`, async () => {
        const found = (await this.write(host)) ? await this.read(host) : null
        applied = found ?? applied
        return found !== null
      })
    return applied
  }

  /** Makes several writes without waiting for their responses. */
  async #writeBurst(host: Host): Promise<void> {
    const world = this.#world
    const writes = [this.write(host)]
    for (let left = world.random.pick([0, 1, 3]); left > 0; left--) {
      // Report an error as a violation, even if it occurs before all writes are made.
      world.spawn(Promise.all(writes))
      // Writes that are made in different event-loop iterations travel in different messages.
      if (world.random.chance(0.7)) await world.sleepTimeouts(world.random.exponential(0.2))
      writes.push(this.write(host))
    }
    await Promise.all(writes)
  }

  /** A request that times out keeps running, so that a late response is still checked. */
  #orTimeout<Value>(request: Promise<Value>): Promise<Value | null> {
    this.#world.spawn(request)
    return Promise.race([request, this.#world.sleepTimeouts(CLIENT_TIMEOUTS).then(() => null)])
  }

  async #audit(): Promise<void> {
    const world = this.#world
    const random = world.random.derive('audit')
    while (!this.#isStopped) {
      const hosts = this.#service.hosts().filter(({ running }) => running !== null)
      if (hosts.length > 0 && this.#acknowledged.length > 0)
        world.spawn(this.#checkRead(random.pick(hosts)))
      await world.sleepTimeouts(2 * AUDIT_TIMEOUTS * random.next())
    }
  }

  async #watchLeaders(): Promise<void> {
    const world = this.#world
    for (; !this.#isStopped; await world.sleepTimeouts(WATCH_TIMEOUTS)) {
      const leaders = this.#service.hosts().flatMap((host) => {
        const view = this.#service.leaderView(host)
        return view && view.clusterId !== null
          ? { ...view, address: host.address, sinceMs: host.process?.startedAtMs ?? 0 }
          : []
      })
      for (const a of leaders)
        for (const b of leaders) {
          if (isSameCluster(a, b)) continue
          const pair = `${String(a.clusterId)} ${String(b.clusterId)}`
          if (world.network.werePartitioned(a.address, b.address, Math.max(a.sinceMs, b.sinceMs)))
            this.#splits.add(pair)
          if (!this.#splits.has(pair))
            world.violated('one cluster', `${a.address} and ${b.address} lead different clusters`)
        }
    }
  }
}

/**
 * Returns true if the members have the same cluster ID and neither lists the other as removed. The
 * ID alone is not sufficient, because disaster recovery forks the cluster without changing its ID.
 */
export function isSameCluster(a: View, b: View): boolean {
  const removed = [...a.membership.removed, ...b.membership.removed]
  return a.clusterId === b.clusterId && !removed.some(({ id }) => id === a.id || id === b.id)
}
