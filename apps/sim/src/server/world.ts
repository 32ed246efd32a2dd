import { createRandom } from '@coracle/simulator/internal'
import { HostWorld, toSettings } from '../harness/world.ts'

/** The server's startup timeouts are fixed, so this simulation keeps the default election timeout. */
export const ELECTION_MS = 1_000
export const TICK_MS = 200
/** The message size limit of the transports that have one. */
export const MAX_MESSAGE_BYTES = 4_096

export interface Plan {
  readonly size: number
  readonly autoJoin: boolean
  /** The probability of a crash right after a file write, where random crashes would rarely hit. */
  readonly crashAfterWrite: number
  readonly meanDelayMs: number
  /** If true, a request to an address with no listener times out instead of being refused. */
  readonly hasBlackHoles: boolean
  readonly snapshotEntries: number
  /** If false, the key-value store is in memory, which makes a run cheaper. */
  readonly isDurable: boolean
  /** Mean disk latency. Slow disks make crashes during a write likely. */
  readonly diskMs: number
}

export class World extends HostWorld {
  readonly plan: Plan
  /** Whether faults are currently being injected. */
  hasFaults = false

  constructor(seed: number, traceLines: number) {
    const random = createRandom(`server ${seed}`)
    const plan = {
      size: random.pick([1, 3, 3, 3, 5]),
      autoJoin: random.chance(0.5),
      crashAfterWrite: random.pick([0, 0.15]),
      meanDelayMs: random.pick([1, 20]),
      hasBlackHoles: random.chance(0.3),
      snapshotEntries: random.pick([8, 10_000]),
      isDurable: random.chance(0.25),
      diskMs: random.pick([1, 40]),
    }
    super(random, traceLines, {
      ...toSettings(plan, TICK_MS, ELECTION_MS),
      maxMessageBytes: MAX_MESSAGE_BYTES,
    })
    this.plan = plan
  }

  /** Sleeps for a random time of up to `maxMs`. */
  sleepUpTo(maxMs: number): Promise<void> {
    return this.clock.sleep(this.random.next() * maxMs)
  }
}
