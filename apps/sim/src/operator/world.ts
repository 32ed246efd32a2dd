import { createRandom } from '@coracle/simulator/internal'
import { HostWorld, type Settings, toSettings } from '../harness/world.ts'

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
  /** Mean disk latency. */
  readonly diskMs: number
}

export class World extends HostWorld {
  readonly plan: Plan

  constructor(
    seed: number,
    traceLines: number,
    fixed: Partial<Plan> = {},
    settings: Partial<Settings> = {},
  ) {
    const random = createRandom(`operator ${seed}`)
    const plan = {
      meanDelayMs: random.pick([0.2, 1, 2]),
      loss: random.chance(0.2) ? 0.03 : 0,
      hasBlackHoles: random.chance(0.3),
      snapshotEntries: random.pick([0, 6]),
      diskMs: random.pick([0.1, 1]),
      ...fixed,
    }
    super(random, traceLines, {
      ...toSettings(plan, TICK_MS, ELECTION_MS),
      maxMessageBytes: 2_048,
      ...settings,
    })
    this.plan = plan
  }
}
