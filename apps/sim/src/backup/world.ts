import { createRandom } from '@coracle/simulator/world'
import { HostWorld, toSettings } from '../harness/world.ts'

export const TICK_MS = 200
export const ELECTION_MS = 1_000
const START_TIME = Date.UTC(2030, 0, 1)

export interface Plan {
  readonly members: number
  readonly meanDelayMs: number
  readonly loss: number
  readonly hasBlackHoles: boolean
  /** Mean disk latency. */
  readonly diskMs: number
  readonly snapshotEntries: number
  /** The backup agents' options. */
  readonly intervalMs: number
  readonly fullIntervalMs: number
  readonly keepMs: number
  /** The size of a full change file. A small size lets a burst of writes cause a backlog. */
  readonly fileBytes: number
  /** Whether the bucket rejects overwrites. */
  readonly isImmutable: boolean
}

export class World extends HostWorld {
  readonly plan: Plan

  constructor(seed: number, traceLines: number) {
    const random = createRandom(`backup ${seed}`)
    const plan = {
      members: random.pick([1, 3]),
      meanDelayMs: random.pick([0.5, 5]),
      loss: random.chance(0.1) ? 0.02 : 0,
      hasBlackHoles: random.chance(0.3),
      diskMs: random.pick([1, 20]),
      snapshotEntries: random.pick([0, 50]),
      intervalMs: random.pick([2_000, 5_000]),
      fullIntervalMs: random.pick([4_000, 3_600_000]),
      keepMs: random.pick([8_000, 86_400_000]),
      fileBytes: random.pick([2_000, 2_000, 1_000_000]),
      isImmutable: random.chance(0.1),
    }
    super(random, traceLines, toSettings(plan, TICK_MS, ELECTION_MS))
    this.plan = plan
  }

  /** The wall clock of all processes, in whole Unix milliseconds. */
  readonly timeOfDay = (): number => START_TIME + Math.floor(this.clock.now)
}
