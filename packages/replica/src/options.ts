/** Replica options and defaults. */
import { resolve } from 'node:path'
import { type ClusterOptions, consoleLog, type Log } from '@coracle/cluster'
import { MEMBER_OPTIONS } from '@coracle/cluster/internal'
import { type Environment, type NodeOptions, systemEnvironment } from '@coracle/raft-core'
import { checkFunction, omitUndefined } from '@coracle/raft-core/checks'
import { guardLog, pickNodeOptions } from '@coracle/raft-core/internal'
import { resolveNumbers } from '@coracle/raft-core/internal/node'
import type { Stamp } from './state/entries.ts'

export interface ReplicaLimits {
  /** Timeout for a call or read, including retries. Default 30 s. */
  readonly timeoutMs: number
  /**
   * Maximum number of pending calls. Further calls are rejected. A call counts as pending until it
   * and all earlier calls have completed. Default 100000.
   */
  readonly maxPendingCalls: number
  /** Minimum retention time for idempotency keys. Default 5 min. */
  readonly idempotencyMs: number
  /**
   * Size limit for idempotency keys and their cached results. At the limit, calls with a new key
   * are rejected. Default 8 MiB.
   */
  readonly maxIdempotencyBytes: number
  /**
   * How often replicas compare their state hashes to detect divergence. The check is skipped if the
   * state is unchanged. Default 1 min.
   */
  readonly checkIntervalMs: number
  /**
   * The `state-large` alarm is raised when the encoded state reaches this size. Default: half of
   * `maxStateBytes`.
   */
  readonly warnStateBytes: number
  /**
   * Maximum size of the encoded state. At the limit, only calls with `shrinks: true` are accepted.
   * Default 64 MiB.
   */
  readonly maxStateBytes?: number
  /**
   * Maximum encoded size of a command result. If the result is larger, the command is still
   * applied, but the call rejects with a TypeError whose `code` is `INVALID_RESULT`. If several
   * calls in a batch return the same large object, all copies count towards one shared limit.
   * Default 2 MiB.
   */
  readonly maxResultBytes?: number
}

export interface ReplicaOptions extends ClusterOptions, Partial<ReplicaLimits> {
  /**
   * How to handle state divergence. By default, a diverged replica repairs itself by fetching the
   * state from another member.
   *
   * - `stop`: stop the replica if its state differs from the majority's.
   * - `alarm`: raise an alarm and keep the diverged state. Also allows startup when log replay does
   *   not reproduce the original command results.
   */
  readonly onDivergence?: 'stop' | 'alarm'
  /**
   * The clock that supplies `context.now` to commands. Must return milliseconds since the Unix
   * epoch. Default: `Date.now`.
   */
  readonly wallClock?: () => number
}

export interface Settings extends Required<ReplicaLimits> {
  readonly onDivergence: 'heal' | 'stop' | 'alarm'
  readonly location: string | undefined
  readonly node: NodeOptions
  readonly electionMs: number
  /** How long a cleanly stopped learner can block an upgrade. */
  readonly absenceMs: number
  readonly environment: Environment
  readonly log: Log
  readonly stamp: () => Stamp
}

export const DEFAULT_LIMITS: Required<ReplicaLimits> = {
  timeoutMs: 30_000,
  maxPendingCalls: 100_000,
  idempotencyMs: 300_000,
  maxIdempotencyBytes: 8 << 20,
  checkIntervalMs: 60_000,
  warnStateBytes: 32 << 20,
  maxStateBytes: 64 << 20,
  maxResultBytes: 2 << 20,
}

const DEFAULT_ABSENCE_MS = 30_000

/**
 * Multiplier applied to `checkIntervalMs` to get the default `snapshotAgeMs`. Regular snapshots
 * limit log replay after a crash.
 */
const CHECKS_PER_SNAPSHOT = 10

const OWN_OPTIONS = ['warnStateBytes', 'onDivergence', 'wallClock'] as const
type LimitName = keyof typeof DEFAULT_LIMITS
type OptionName = (typeof MEMBER_OPTIONS)[number] | LimitName | (typeof OWN_OPTIONS)[number]

export const REPLICA_OPTIONS: readonly OptionName[] = [
  ...MEMBER_OPTIONS,
  ...(Object.keys(DEFAULT_LIMITS) as LimitName[]),
  ...OWN_OPTIONS,
]

/**
 * Splits the options into replica settings and cluster options. Throws a RangeError for an invalid
 * option.
 */
export function resolveSettings(options: ReplicaOptions): {
  readonly settings: Settings
  readonly cluster: ClusterOptions
} {
  // eslint-disable-next-line no-restricted-globals -- default for the injectable clock
  const { onDivergence, wallClock = Date.now, ...others } = options
  const { environment = systemEnvironment(), log = consoleLog } = options
  checkFunction('log', log)
  checkFunction('wallClock', wallClock)
  if (onDivergence !== undefined && onDivergence !== 'stop' && onDivergence !== 'alarm')
    throw new RangeError("onDivergence must be 'stop' or 'alarm', or omitted for automatic repair")
  const { maxStateBytes } = resolveNumbers(options, DEFAULT_LIMITS)
  const warnStateBytes = Math.ceil(maxStateBytes / 2)
  const limits = resolveNumbers(options, { ...DEFAULT_LIMITS, warnStateBytes })
  const cluster: ClusterOptions = {
    snapshotAgeMs: CHECKS_PER_SNAPSHOT * limits.checkIntervalMs,
    ...Object.fromEntries(
      Object.entries(omitUndefined(others)).filter(([name]) => !(name in limits)),
    ),
  }
  const node = pickNodeOptions(cluster)
  const electionMs = node.electionTicks * node.tickMs
  const stamp = (): Stamp => ({
    now: wallClock(),
    seed: Math.floor(environment.random() * 2 ** 53),
  })
  return {
    settings: {
      ...limits,
      onDivergence: onDivergence ?? 'heal',
      location: typeof options.location === 'string' ? resolve(options.location) : undefined,
      node,
      electionMs,
      absenceMs: options.replaceAfterMs ?? DEFAULT_ABSENCE_MS,
      environment,
      log: guardLog(log),
      stamp,
    },
    cluster,
  }
}
