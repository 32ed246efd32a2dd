/**
 * Loads well below the capacity of an asynchronous state machine. If the request timeout is at least twenty times
 * the longest call of `apply`, admission control must be invisible: no write fails, and no healthy leader transfers.
 */
import type { Random } from '@coracle/simulator/internal'
import { failureOf } from '../harness/requests.ts'
import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import { ELECTION_MS, type Plan, REQUEST_MS } from './plan.ts'

const MAX_CALL_MS = REQUEST_MS / 20
/** A steady load uses at most this share of the capacity. A burst takes this share of the request timeout. */
const UTILIZATION = 1 / 3
/** These limits keep the runs short. */
const MAX_PER_SECOND = 100
const MAX_BURST = 1_500
const COMMAND_BYTES = 1_000
const REPLAY_MS = 20 * ELECTION_MS
const FAILOVER_MS = 5 * ELECTION_MS

export interface Workload {
  readonly shape: 'steady' | 'bursts' | 'closed loop'
  /** A call of `apply` takes about `callMs`, and `commandMs` for each command. */
  readonly callMs: number
  readonly commandMs: number
  /** Whether single calls take as long as the rule allows. */
  readonly hasSlowCalls: boolean
  /** Whether a follower restarts and replays a long log. */
  readonly hasReplay: boolean
}

export function drawWorkload(random: Random): Workload {
  const hasReplay = random.chance(0.25)
  return {
    shape: random.pick(['steady', 'bursts', 'bursts', 'closed loop'] as const),
    callMs: MAX_CALL_MS * random.pick([0, 0.05, 0.2, 0.5, 0.9]),
    commandMs: hasReplay ? 5 : random.pick([0.02, 0.5, 5]),
    hasSlowCalls: random.chance(0.5),
    hasReplay,
  }
}

/** The most commands that fit into one call. An application enforces this with `maxApplyBytes`. */
function batchSize({ callMs, commandMs }: Workload): number {
  return Math.floor((MAX_CALL_MS - callMs) / commandMs)
}

export function planOf(random: Random, workload: Workload): Partial<Plan> {
  return {
    product: random.pick(['node', 'node', 'group'] as const),
    victim: 'follower',
    priorities: [1, 1],
    roundTripMs: random.pick([2, 20, 80]),
    bytesPerMs: 5_000,
    snapshotEntries: 0,
    snapshotBytes: 16 << 20,
    maxApplyBytes: batchSize(workload) * COMMAND_BYTES,
  }
}

export class OrdinaryLoad {
  readonly #deployment: Deployment
  readonly #workload: Workload
  /** The commands that a member can apply in a millisecond. */
  readonly #capacity: number
  /** Writes that start after this time must succeed. */
  #strictFromMs = 0

  constructor(deployment: Deployment, workload: Workload) {
    this.#deployment = deployment
    this.#workload = workload
    this.#capacity = batchSize(workload) / MAX_CALL_MS
  }

  async run(): Promise<void> {
    const deployment = this.#deployment
    const { world, hosts, healthy, victim } = deployment
    const { hasReplay } = this.#workload
    await deployment.start()
    const leader = deployment.leader ?? victim
    if (hasReplay) await this.#burst(leader, REPLAY_MS * this.#capacity)
    await world.sleepTimeouts(2)
    for (const host of hosts) host.beforeApply = (count) => world.clock.sleep(this.#costOf(count))
    const candidates = hasReplay ? healthy.filter((host) => host !== leader) : hosts
    const clients = this.#startClients(
      world.random.chance(0.5) ? candidates : [world.random.pick(candidates)],
    )
    await this.#keepLeader(hasReplay ? 5 : 20)
    if (hasReplay) {
      victim.crash()
      victim.start()
      await this.#keepLeader(world.random.pick([1, 3, 8]))
      if (world.random.chance(0.7)) await this.#replaceLeader(leader)
    }
    await this.#keepLeader(25)
    deployment.hasLoad = false
    await Promise.all(clients)
    deployment.endFaults()
  }

  #costOf(commands: number): number {
    const { random } = this.#deployment.world
    const { callMs, commandMs, hasSlowCalls } = this.#workload
    const ms = (callMs + commands * commandMs) * (0.8 + 0.2 * random.next())
    // About once in eight seconds.
    return hasSlowCalls && random.chance(Math.max(ms, 50) / 8_000) ? MAX_CALL_MS : ms
  }

  #startClients(targets: readonly Host[]): Promise<void>[] {
    const { world } = this.#deployment
    const { random } = world
    const intervalMs = Math.max(1 / (UTILIZATION * this.#capacity), 1_000 / MAX_PER_SECOND)
    const write = (): Promise<void> => this.#write(random.pick(targets))
    const burstSize = Math.min(UTILIZATION * REQUEST_MS * this.#capacity, MAX_BURST)
    const burst = (): Promise<void> => this.#burst(random.pick(targets), burstSize)
    const writers = random.pick([8, 64, 256])
    switch (this.#workload.shape) {
      case 'steady':
        return [this.#repeat(intervalMs, () => world.spawn(write()))]
      case 'bursts':
        return [this.#repeat(200, () => world.spawn(write())), this.#repeat(10_000, burst)]
      case 'closed loop':
        return Array.from({ length: writers }, () => this.#repeat(writers * intervalMs, write))
    }
  }

  async #repeat(meanPauseMs: number, action: () => Promise<void> | void): Promise<void> {
    const { clock, random } = this.#deployment.world
    while (this.#deployment.hasLoad) {
      await clock.sleep(meanPauseMs * (0.5 + random.next()))
      await action()
    }
  }

  async #burst(host: Host, length: number): Promise<void> {
    await Promise.all(Array.from({ length }, () => this.#write(host)))
  }

  async #write(host: Host): Promise<void> {
    const { world, invariants } = this.#deployment
    await invariants.track(async (write) => {
      const startMs = world.clock.now
      const response = host.propose(write, COMMAND_BYTES)
      if (response === undefined) throw new Error(`${host.address} is not running`)
      const failure = await failureOf(response)
      if (failure !== null && startMs >= this.#strictFromMs)
        world.violated('no write fails', `at ${host.address}: ${failure.message}`)
      return failure === null
    }, host)
  }

  /**
   * The outcome of the writes in flight may be unknown. replay-failover.ts checks how soon the writes resume.
   */
  async #replaceLeader(leader: Host): Promise<void> {
    const { world, hosts } = this.#deployment
    this.#strictFromMs = world.clock.now
    leader.crash()
    for (const host of hosts) world.network.reportExit(leader, host)
    await world.clock.sleep(FAILOVER_MS)
  }

  async #keepLeader(timeouts: number): Promise<void> {
    const { world, term } = this.#deployment
    await world.sleepTimeouts(timeouts)
    if (this.#deployment.term > term)
      world.violated('healthy leader stays', 'an election under an ordinary load')
  }
}
