import { createRandom, type Random } from '@coracle/simulator/world'
import { RecordedWorld } from '../world.ts'

export const TICK_MS = 20
export const ELECTION_MS = 80

export interface Plan {
  readonly meanDelayMs: number
  /**
   * Raft message loss rate. A non-zero rate disables availability checks during rollouts, because
   * lost messages can trigger elections.
   */
  readonly loss: number
  /**
   * If true, a request to an address with no listener times out. If false, the connection is
   * refused.
   */
  readonly hasBlackHoles: boolean
  readonly snapshotEntries: number
}

export class World extends RecordedWorld {
  readonly random: Random
  readonly plan: Plan

  constructor(seed: number, traceLines: number) {
    super(traceLines, { tickMs: TICK_MS, electionMs: ELECTION_MS })
    const random = createRandom(`operator ${seed}`)
    this.random = random
    this.plan = {
      meanDelayMs: random.pick([0.2, 1, 2]),
      loss: random.chance(0.2) ? 0.03 : 0,
      hasBlackHoles: random.chance(0.3),
      snapshotEntries: random.pick([0, 6]),
    }
  }

  /** Sleeps for the given number of election timeouts. */
  sleepTimeouts(timeouts: number): Promise<void> {
    return this.clock.sleep(timeouts * ELECTION_MS)
  }
}
