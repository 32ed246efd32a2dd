import { createRandom, type Random } from '@coracle/simulator/world'
import { RecordedWorld } from '../world.ts'

export interface Plan {
  readonly members: number
  /** For each process: how long a request takes to the cluster. */
  readonly delaysMs: readonly number[]
  /** The callers of each process, who make one call after the other. Without any, calls race in pairs. */
  readonly callers: number
  /** The share of requests that are lost, late or repeated. */
  readonly faults: number
  /** What a slow body waits for, on average. */
  readonly pauseMs: number
  readonly maxTxnOps: number
  /** Whether the processes also have a worker and a live query. */
  readonly hasFollowers: boolean
}

export class World extends RecordedWorld {
  readonly random: Random
  readonly plan: Plan

  constructor(seed: number, traceLines: number) {
    super(traceLines, { tickMs: 20, electionMs: 2_000 })
    const random = createRandom(`tables ${seed}`)
    this.random = random
    this.plan = {
      members: random.pick([1, 1, 1, 3]),
      delaysMs: Array.from({ length: random.whole(2, 3) }, () => random.pick([1, 2, 10])),
      callers: random.pick([0, 1, 2, 4]),
      faults: random.pick([0, 0, 0.03, 0.1]),
      pauseMs: random.pick([2, 30]),
      maxTxnOps: random.pick([64, 128]),
      hasFollowers: random.chance(0.3),
    }
  }

  /** A random whole number below the bound. */
  readonly below = (bound: number): number => this.random.whole(0, bound - 1)
}
