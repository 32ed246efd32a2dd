import { createRandom } from '@coracle/simulator/internal'
import { HostWorld, toSettings } from '../harness/world.ts'

export const TICK_MS = 200
export const ELECTION_MS = 1_000
const START_TIME = Date.UTC(2030, 0, 1)
/** The `keyFile` options. Undefined means no encryption. */
const KEY_FILES = [undefined, 'first.key', 'second.key']

export interface Plan {
  /** Usually 1, because a run with three members takes several times as long. */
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
  readonly keyFile: string | undefined
  /** The maximum offset of a host's wall clock. The agents tolerate five minutes between hosts. */
  readonly clockErrorMs: number
  readonly hasClockJumps: boolean
  readonly hasLeases: boolean
  readonly hasUsers: boolean
  readonly hasPutBacks: boolean
}

export class World extends HostWorld {
  readonly plan: Plan

  constructor(seed: number, traceLines: number) {
    const random = createRandom(`backup ${seed}`)
    const plan = {
      members: random.chance(0.35) ? 3 : 1,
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
      keyFile: random.chance(0.3) ? 'first.key' : undefined,
      clockErrorMs: random.chance(0.6) ? 0 : random.pick([1_000, 20_000, 120_000]),
      hasClockJumps: random.chance(0.7),
      hasLeases: random.chance(0.4),
      hasUsers: random.chance(0.3),
      hasPutBacks: random.chance(0.3),
    }
    super(random, traceLines, toSettings(plan, TICK_MS, ELECTION_MS))
    this.plan = plan
  }

  /** Returns a `keyFile` option that does not match the archive. */
  drawWrongKeyFile(): string | undefined {
    return this.random.pick(KEY_FILES.filter((file) => file !== this.plan.keyFile))
  }

  /** The true time, in whole Unix milliseconds. The clients and the auditor use it. */
  readonly timeOfDay = (): number => START_TIME + Math.floor(this.clock.now)
}
