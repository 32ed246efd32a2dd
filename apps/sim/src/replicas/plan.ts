import type { ReplicaOptions } from '@coracle/replica'
import type { DiskConditions, NetworkConditions, Random } from '@coracle/simulator/internal'

export const TICK_MS = 20
export const ELECTION_MS = 80

/** The simulation parameters generated from a seed. */
export interface Plan {
  /**
   * The scenario to run:
   * - `bootstrap`: disks are wiped during cluster bootstrap. The cluster may lose its quorum.
   * - `mistake`: a buggy release is deployed during fault injection and then fixed.
   * - All other scenarios start once fault injection has ended and the cluster has recovered.
   */
  readonly scenario:
    | 'bootstrap'
    | 'rolling restart'
    | 'divergence'
    | 'dead voter'
    | 'recovery'
    | 'mistake'
  readonly founders: readonly string[]
  readonly joiners: readonly string[]
  /**
   * Whether this run tests upgrades. If true, a host usually restarts with v2 of the state machine,
   * but sometimes rolls back to v1.
   */
  readonly upgrades: boolean
  readonly faultsMs: number
  readonly meanFaultMs: number
  readonly network: NetworkConditions
  readonly disk: DiskConditions
  readonly options: ReplicaOptions
}

export function drawPlan(random: Random): Plan {
  const scenario = random.pick([
    'bootstrap',
    'rolling restart',
    'divergence',
    'dead voter',
    'recovery',
  ] as const)
  const hasJoiner = scenario === 'dead voter' || (scenario !== 'bootstrap' && random.chance(0.3))
  return {
    scenario,
    founders: ['a', 'b', 'c', 'd', 'e'].slice(0, random.chance(0.1) ? 5 : 3),
    joiners: hasJoiner ? ['j'] : [],
    upgrades: scenario !== 'bootstrap' && random.chance(0.5),
    faultsMs: random.whole(8, 20) * ELECTION_MS,
    meanFaultMs: random.pick([0.5, 1, 2]) * ELECTION_MS,
    network: {
      minDelayMs: 0.1,
      meanDelayMs: random.pick([0.5, 2, 5]),
      loss: random.pick([0, 0.02, 0.1]),
      duplication: random.pick([0, 0.05]),
      reorders: random.chance(0.7),
      hold: random.pick([0, 0.02, 0.1]),
      holdMs: random.pick([1, 8]) * ELECTION_MS,
      streamBreak: 0.1,
      notice: 0.5,
    },
    disk: {
      meanLatencyMs: random.pick([0.5, 2, 8]),
      immediateProbability: random.pick([0, 0.9]),
      stallProbability: random.pick([0, 0.01]),
      stallMs: 2 * ELECTION_MS,
      failureProbability: 0,
      corruption: 0,
    },
    options: {
      tickMs: TICK_MS,
      electionTicks: ELECTION_MS / TICK_MS,
      requestTimeoutTicks: random.pick([6, 12]),
      snapshotEntries: random.pick([0, 10, 40]),
      keepEntries: random.pick([0, 5, 1_000]),
      replaceAfterMs: 3 * ELECTION_MS,
      removeAfterMs: 8 * ELECTION_MS,
      timeoutMs: (scenario === 'rolling restart' ? 20 : random.pick([3, 10])) * ELECTION_MS,
      checkIntervalMs: 5 * ELECTION_MS,
      handOver: true,
      ...(scenario === 'divergence' && { onDivergence: 'stop' }),
    },
  }
}

/**
 * Generates the parameters for `--machine mistakes`: a short run on a small cluster. This
 * simulation tests application bugs, so it does not exercise member replacement.
 */
export function drawBuggyRolloutPlan(random: Random): Plan {
  const { network, disk, meanFaultMs } = drawPlan(random)
  return {
    scenario: 'mistake',
    founders: random.chance(0.25) ? ['a'] : ['a', 'b', 'c'],
    joiners: [],
    upgrades: false,
    faultsMs: random.whole(1, 4) * ELECTION_MS,
    meanFaultMs,
    network: { ...network, holdMs: ELECTION_MS },
    disk,
    options: {
      tickMs: TICK_MS,
      heartbeatTicks: 2,
      electionTicks: ELECTION_MS / TICK_MS + 1,
      requestTimeoutTicks: 12,
      snapshotEntries: random.pick([0, 0, 15]),
      snapshotAgeMs: random.pick([0, 3_600_000]),
      keepEntries: random.pick([0, 1_000]),
      timeoutMs: 6 * ELECTION_MS,
      checkIntervalMs: 10 * ELECTION_MS,
      handOver: true,
    },
  }
}
