import { createRandom } from '@coracle/simulator/internal'
import { HostWorld } from '../harness/world.ts'

export const TICK_MS = 50
export const ELECTION_MS = 250

export interface Plan {
  readonly members: number
  /** One-way latency from each process to the cluster. */
  readonly delaysMs: readonly number[]
  /**
   * Number of concurrent clients per process. 0 disables background load and selects the scenarios
   * in races.ts.
   */
  readonly callers: number
  /** Fraction of requests that are lost, delayed or duplicated. */
  readonly faults: number
  /** Mean sleep duration for slow transaction callbacks. */
  readonly pauseMs: number
  readonly maxTxnOps: number
  /** Whether each process also runs a queue worker and a live query. */
  readonly hasConsumers: boolean
}

export class World extends HostWorld {
  readonly plan: Plan

  constructor(seed: number, traceLines: number) {
    const random = createRandom(`tables ${seed}`)
    // A fast cluster keeps the application's links the bottleneck, so that transactions overlap.
    const [network, disk] = [{ meanDelayMs: 0.2, notice: 1 }, { meanLatencyMs: 0.2 }]
    super(random, traceLines, { tickMs: TICK_MS, electionMs: ELECTION_MS, network, disk })
    this.plan = {
      members: random.pick([1, 1, 1, 3]),
      delaysMs: Array.from({ length: random.whole(2, 3) }, () => random.pick([1, 2, 10])),
      callers: random.pick([0, 1, 2, 4]),
      faults: random.pick([0, 0, 0.03, 0.1]),
      pauseMs: random.pick([2, 30]),
      maxTxnOps: random.pick([64, 128]),
      hasConsumers: random.chance(0.3),
    }
  }

  /** Returns a random integer in [0, bound). */
  readonly below = (bound: number): number => this.random.whole(0, bound - 1)
}
