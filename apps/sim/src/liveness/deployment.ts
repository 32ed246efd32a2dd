import { RaftError, type RaftNode } from '@coracle/raft-core'
import { Host } from './host.ts'
import { KEEP_ENTRIES } from './plan.ts'
import type { World } from './world.ts'

/** A cluster with a healthy majority and one faulty member (`victim`). */
export class Deployment {
  readonly world: World
  readonly victim: Host
  readonly healthy: readonly Host[]
  readonly #hosts: readonly Host[]

  constructor(world: World) {
    const { voters, victim, priorities } = world.plan
    const founders = ['a', 'b', 'c', 'd', 'e'].slice(0, voters)
    this.world = world
    this.victim = new Host(world, victim === 'learner' ? 'learner' : 'a', founders, priorities[0])
    this.healthy = founders
      .filter((address) => address !== this.victim.address)
      .map((address) => new Host(world, address, founders, priorities[1]))
    this.#hosts = [this.victim, ...this.healthy]
  }

  get leader(): Host | undefined {
    return this.#hosts.find(({ node }) => node?.status().role === 'leader')
  }

  /** The highest Raft term among the healthy members. */
  get term(): number {
    return Math.max(...this.healthy.map(({ node }) => node?.status().term ?? 0))
  }

  /** Starts all hosts, and makes the faulty member a leader, follower or learner as configured. */
  async start(): Promise<void> {
    const { world, victim } = this
    const { plan } = world
    for (const host of this.#hosts) {
      host.start()
      await world.sleepTimeouts(world.random.next() / 10)
    }
    await world.eventually('all members started', () =>
      this.#hosts.every(({ node }) => node !== null),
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
      return node ? (await failureOf(request(node))) === null : false
    })
  }

  /** Blocks the faulty member's traffic in the given directions. */
  cut(...directions: readonly ('incoming' | 'outgoing')[]): void {
    const { network } = this.world
    for (const { address } of this.healthy) {
      if (directions.includes('incoming')) network.cut(address, this.victim.address)
      if (directions.includes('outgoing')) network.cut(this.victim.address, address)
    }
  }

  /**
   * Keeps the faulty member down until the others have compacted their logs, so that it needs a
   * snapshot when it restarts.
   */
  async makeVictimNeedSnapshot(): Promise<void> {
    this.victim.crash()
    const commands = Array.from({ length: 3 * KEEP_ENTRIES }, () => Uint8Array.of(0))
    await this.atLeader((node) => Promise.all(commands.map((command) => node.propose(command))))
    await this.world.sleepTimeouts(3)
    this.victim.start()
  }
}

/** Resolves with the request's RaftError, or null on success. */
export async function failureOf(request: Promise<unknown>): Promise<RaftError | null> {
  try {
    await request
    return null
  } catch (error) {
    if (error instanceof RaftError) return error
    throw error
  }
}
