import type { Random } from '@coracle/simulator/internal'

export const ELECTION_MS = 1_000
export const REQUEST_MS: number = 7 * ELECTION_MS
/**
 * Link bandwidth. It is unrealistically low so that small payloads can saturate a link, which keeps
 * the simulation fast.
 */
const BYTES_PER_MS = 20
export const SNAPSHOT_BYTES = 10_000
export const KEEP_ENTRIES = 16

export interface Load {
  readonly writers: number
  readonly commandBytes: number
  /** Minimum interval between requests from the same writer. */
  readonly intervalMs: number
}

export const LOADS: Readonly<
  Record<'light' | 'small commands' | 'saturating' | 'large commands', Load>
> = {
  light: { writers: 2, commandBytes: 2_000, intervalMs: 1_000 },
  'small commands': { writers: 6, commandBytes: 20, intervalMs: 0 },
  // The next two workloads overload the network, creating a send backlog that takes two election
  // timeouts to drain.
  saturating: { writers: 5, commandBytes: 8_000, intervalMs: 0 },
  'large commands': { writers: 1, commandBytes: 40_000, intervalMs: 0 },
}

/** See faults.ts. */
export type FaultName =
  | 'down'
  | 'partitioned'
  | 'receives nothing'
  | 'sends nothing'
  | 'hung disk'
  | 'slow disk'
  | 'stalling disk'
  | 'slow state machine'
  | 'hung state machine'
  | 'long snapshots'
  | 'pauses'
  | 'crash loop'
  | 'broken link'

export interface Step {
  readonly fault: FaultName
  /** The role of the affected member when the fault begins. */
  readonly role: 'leader' | 'follower'
}

export interface Plan {
  readonly scenario: string
  /** The API under test (see products.ts). */
  readonly product: 'node' | 'cluster' | 'group' | 'store'
  /** The faults of combined-faults.ts, in order. */
  readonly faults: readonly Step[]
  readonly voters: number
  /** The initial role of the faulty member. */
  readonly victim: 'leader' | 'follower' | 'learner'
  /** Leader election priorities, as `[faulty member, healthy members]`. */
  readonly priorities: readonly [number, number]
  readonly tickMs: number
  readonly roundTripMs: number
  readonly bytesPerMs: number
  readonly hasBulkLane: boolean
  readonly load: keyof typeof LOADS
  readonly stateBytes: number
  readonly snapshotEntries: number
  readonly snapshotBytes: number
  /** `maxUncommittedBytes` and `maxUnappliedBytes`. */
  readonly backlogBytes: number
  readonly maxApplyBytes: number
}

/** Generates random simulation parameters. Values in `fixed` take precedence. */
export function drawPlan(random: Random, fixed: Partial<Plan> & Pick<Plan, 'scenario'>): Plan {
  const load = fixed.load ?? random.pick(['light', 'saturating', 'large commands'] as const)
  return {
    product: random.pick(['node', 'cluster'] as const),
    faults: [],
    voters: random.pick([3, 3, 3, 5]),
    victim: random.pick(['leader', 'leader', 'follower', 'learner'] as const),
    priorities: random.pick([
      [1, 1],
      [1, 1],
      [1, 0],
      [2, 1],
    ] as const),
    tickMs: random.pick([100, 200, 200]),
    roundTripMs: random.pick([2, 20, 80, 280, 500]),
    // Under heavy load, replicate log entries over a separate connection so that they do not delay
    // heartbeats.
    hasBulkLane: load !== 'light' || random.chance(0.5),
    bytesPerMs: BYTES_PER_MS,
    load,
    stateBytes: 8_000,
    snapshotEntries: KEEP_ENTRIES,
    snapshotBytes: SNAPSHOT_BYTES,
    backlogBytes: 64 << 20,
    maxApplyBytes: 1 << 20,
    ...fixed,
  }
}
