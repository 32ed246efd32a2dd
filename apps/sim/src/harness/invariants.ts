import type { NodeStatus } from '@coracle/raft-core'
import type { SimulatedHost } from './host.ts'
import type { HostWorld } from './world.ts'

/** A member's identity and membership. */
export interface View extends Pick<NodeStatus, 'id' | 'membership'> {
  readonly clusterId: unknown
}

/** How to use the product that a deployment runs. Writes are identified by numbers from 1. */
export interface Service<Host> {
  hosts(): readonly Host[]
  /** Returns the host's view if it is a leader that accepts requests. */
  leaderView(host: Host): View | null
  /** Resolves with whether the write was acknowledged. */
  write(host: Host, write: number): Promise<boolean>
  /** Makes a linearizable read. Resolves with all applied writes, or null if the read failed. */
  read(host: Host): Promise<readonly number[] | null>
}

/** Clients give up after this many election timeouts, because a crashed host never responds. */
const CLIENT_TIMEOUTS = 5
/** The interval at which leaders are compared, in election timeouts. */
const WATCH_TIMEOUTS = 0.125

/**
 * Checks the invariants of every deployment:
 *
 * - `one cluster`: two clusters never serve, unless one of them started during a partition.
 * - `no lost write`: a read returns every acknowledged write whose loss no operator has confirmed.
 * - `liveness`: after the faults stop, every host serves writes and reads.
 */
export class Invariants<Host extends SimulatedHost<unknown>> {
  readonly #world: HostWorld
  readonly #service: Service<Host>
  #acknowledged: readonly number[] = []
  #writes = 0
  /** Pairs of cluster IDs that first served together after a partition. */
  readonly #splits = new Set<string>()

  constructor(world: HostWorld, service: Service<Host>) {
    this.#world = world
    this.#service = service
    world.spawn(this.#watchLeaders())
  }

  /** Makes one write, and resolves with whether it was acknowledged. */
  async write(host: Host): Promise<boolean> {
    const write = (this.#writes += 1)
    if (!(await this.#request(this.#service.write(host, write)))) return false
    this.#acknowledged = [...this.#acknowledged, write]
    this.#world.tally.acknowledged += 1
    return true
  }

  /** Makes one read and checks it. Resolves with the applied writes, or null if the read failed. */
  async read(host: Host): Promise<readonly number[] | null> {
    const before = this.#acknowledged
    const found = await this.#request(this.#service.read(host))
    if (found === null) return null
    this.#world.tally.reads += 1
    const lost = before.filter((write) => !found.includes(write))
    if (lost.length > 0)
      this.#world.violated('no lost write', `${host.address} lacks the writes ${lost.join()}`)
    return found
  }

  /** Records that an operator accepts the loss of all writes so far, except those in `kept`. */
  confirmLoss(kept: readonly number[]): void {
    this.#world.record('operator: confirm loss', `${kept.length} writes must remain`)
    this.#acknowledged = this.#acknowledged.filter((write) => kept.includes(write))
  }

  /** Sends writes and reads to random hosts while `work` runs. */
  async underLoad(work: () => Promise<void>): Promise<void> {
    const world = this.#world
    const load = { isOver: false }
    const run = async (): Promise<void> => {
      while (!load.isOver) {
        const host = world.random.pick(this.#service.hosts())
        await (world.random.chance(0.7) ? this.write(host) : this.read(host))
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

  #request<Value>(request: Promise<Value>): Promise<Value | null> {
    return Promise.race([request, this.#world.sleepTimeouts(CLIENT_TIMEOUTS).then(() => null)])
  }

  async #watchLeaders(): Promise<void> {
    const world = this.#world
    for (;;) {
      await world.sleepTimeouts(WATCH_TIMEOUTS)
      const leaders = this.#service.hosts().flatMap((host) => {
        const view = this.#service.leaderView(host)
        return view
          ? { ...view, address: host.address, sinceMs: host.process?.startedAtMs ?? 0 }
          : []
      })
      for (const a of leaders)
        for (const b of leaders) {
          if (isSameCluster(a, b)) continue
          const pair = `${String(a.clusterId)} ${String(b.clusterId)}`
          if (Math.max(a.sinceMs, b.sinceMs) < world.network.partitionedUntilMs)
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
