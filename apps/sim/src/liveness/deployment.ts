import type { RaftNode } from '@coracle/raft-core'
import { Faults } from '../harness/faults.ts'
import { Invariants } from '../harness/invariants.ts'
import { succeeds } from '../harness/requests.ts'
import { Host } from './host.ts'
import { KEEP_ENTRIES } from './plan.ts'
import type { World } from './world.ts'

/** A cluster whose first faulty member is `victim`. The others are `healthy`, unless faults are combined. */
export class Deployment {
  readonly world: World
  readonly victim: Host
  readonly healthy: readonly Host[]
  readonly hosts: readonly Host[]
  readonly invariants: Invariants<Host>
  /** Cleared before the final check, to stop the sustained load. */
  hasLoad = true
  hasFaults = true
  readonly faultsEnded: Promise<void>
  #releaseHungCalls = (): void => {}

  constructor(world: World) {
    const { voters, victim, priorities } = world.plan
    const founders = ['a', 'b', 'c', 'd', 'e'].slice(0, voters)
    this.world = world
    this.faultsEnded = new Promise((resolve) => (this.#releaseHungCalls = resolve))
    this.victim = new Host(world, victim === 'learner' ? 'learner' : 'a', founders, priorities[0])
    this.healthy = founders
      .filter((address) => address !== this.victim.address)
      .map((address) => new Host(world, address, founders, priorities[1]))
    this.hosts = [this.victim, ...this.healthy]
    this.invariants = new Invariants(world, {
      hosts: () => this.hosts,
      leaderView: ({ node, clusterId }) => {
        const status = node?.status()
        return status?.role === 'leader' ? { ...status, clusterId } : null
      },
      write: (host, write) => succeeds(host.propose(write)),
      read: (host) => host.read(),
    })
  }

  get leader(): Host | undefined {
    return this.hosts.find(({ node }) => node?.status().role === 'leader')
  }

  /** The highest Raft term among the healthy members. */
  get term(): number {
    return Math.max(...this.healthy.map(({ node }) => node?.status().term ?? 0))
  }

  /** Starts all hosts, and makes the faulty member a leader, follower or learner as configured. */
  async start(): Promise<void> {
    const { world, victim } = this
    const { plan } = world
    for (const host of this.hosts) {
      host.start()
      await world.sleepTimeouts(world.random.next() / 10)
    }
    await world.eventually('all members started', () =>
      this.hosts.every(({ node }) => node !== null),
    )
    if (plan.victim === 'learner' && plan.product === 'node') {
      const peer = { id: victim.id, address: victim.address }
      await this.atLeader((node) => node.changeMembership([{ type: 'add-learner', peer }]))
    }
    await this.atLeader(async (node) => {
      if ((node.id === victim.id) === (plan.victim === 'leader')) return
      await node.transferLeadership(plan.victim === 'leader' ? victim.id : undefined)
    })
    await world.sleepTimeouts(2)
  }

  /** Sends a request to the current leader, retrying until it succeeds. */
  async atLeader(request: (node: RaftNode) => Promise<unknown>): Promise<void> {
    await this.world.eventually('a leader completed a request', async () => {
      const node = this.leader?.node
      return node ? await succeeds(request(node)) : false
    })
  }

  /** Injects the common faults into all members, and resolves when they serve again. */
  async injectTransientFaults(timeouts: number): Promise<void> {
    const { world, invariants } = this
    const faults = new Faults(world, { hosts: () => this.hosts, start: (host) => host.start() })
    await invariants.underLoad(() => faults.during(() => world.sleepTimeouts(timeouts)))
    await invariants.checkProgress()
  }

  /** Blocks a member's traffic in the given directions. */
  cut(host: Host, ...directions: readonly ('incoming' | 'outgoing')[]): void {
    const { network } = this.world
    for (const { address } of this.hosts.filter((other) => other !== host)) {
      if (directions.includes('incoming')) network.cut(address, host.address)
      if (directions.includes('outgoing')) network.cut(host.address, address)
    }
  }

  /** Ends every fault of faults.ts. */
  endFaults(): void {
    this.hasFaults = false
    this.#releaseHungCalls()
    this.world.network.heal()
    for (const host of this.hosts) {
      host.disk.beforeWrite = host.beforeApply = host.beforeSnapshot = null
      host.start()
    }
  }

  /**
   * Keeps the faulty member down until the others have compacted their logs, so that it needs a
   * snapshot when it restarts.
   */
  async makeVictimNeedSnapshot(): Promise<void> {
    this.victim.crash()
    await this.world.eventually('the log has grown', async () => {
      const { leader, invariants } = this
      if (leader === undefined) return false
      const writes = Array.from({ length: 3 * KEEP_ENTRIES }, () => invariants.write(leader))
      return (await Promise.all(writes)).every(Boolean)
    })
    await this.world.sleepTimeouts(3)
    this.victim.start()
  }
}
