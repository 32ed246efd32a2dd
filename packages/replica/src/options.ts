/** The options of a replica, with their defaults. */
import { resolve } from 'node:path'
import { type ClusterOptions, consoleLog, guardLog, type Log } from '@coracle/cluster'
import {
  type Environment,
  type NodeOptions,
  resolveOptions,
  systemEnvironment,
} from '@coracle/raft-core'
import { checkFunction } from '@coracle/raft-core/checks'
import { resolveNumbers } from '@coracle/raft-core/transport'
import type { Stamp } from './state/entries.ts'

export interface ReplicaLimits {
  /** How long a call or a read is retried. Default 30 s. */
  readonly timeoutMs: number
  /** The most calls since the oldest one without an outcome; more are rejected. Default 100000. */
  readonly maxPendingCalls: number
  /** The least time for which an idempotency key is remembered. Default 5 min. */
  readonly idempotencyMs: number
  /** While keys and their results take this much, calls with a new key are rejected. Default 8 MiB. */
  readonly maxIdempotencyBytes: number
  /** The interval at which replicas compare a state that changes. Default 1 min. */
  readonly checkIntervalMs: number
  /** An encoded state of this size raises the alarm `state-large`. Default: half of `maxStateBytes`. */
  readonly warnStateBytes: number
  /**
   * While the encoded state has this size, calls are rejected, except those with `shrinks`. Default
   * 64 MiB.
   */
  readonly maxStateBytes?: number
  /**
   * A call with a larger encoded result is applied, but rejects with a TypeError whose `code` is
   * `INVALID_RESULT`. Calls that are made together and return the same large object share this limit.
   * Default 2 MiB.
   */
  readonly maxResultBytes?: number
}

export interface ReplicaOptions extends ClusterOptions, Partial<ReplicaLimits> {
  /**
   * By default, a replica whose state differs takes the one that the cluster agrees on. With `stop`
   * it stops if a majority has another state. With `alarm` it keeps its own, and also accepts a
   * replay that gives other outcomes.
   */
  readonly onDivergence?: 'stop' | 'alarm'
  /** The source of `now`, in milliseconds since 1970. Default: the system's. */
  readonly wallClock?: () => number
}

export interface Settings extends Required<ReplicaLimits> {
  readonly onDivergence: 'heal' | 'stop' | 'alarm'
  readonly location: string | undefined
  readonly node: NodeOptions
  readonly electionMs: number
  /** For how long a member that has closed and has no vote holds up new code. */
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

/** Bounds what a start must replay after a crash under load. */
const CHECKS_PER_SNAPSHOT = 10

/** Separates the options of the member. Throws a RangeError that names an invalid option. */
export function resolveSettings(options: ReplicaOptions): {
  readonly settings: Settings
  readonly cluster: ClusterOptions
} {
  // eslint-disable-next-line no-restricted-globals -- the default of an injected clock
  const { onDivergence, wallClock = Date.now, ...others } = options
  const { environment = systemEnvironment(), log = consoleLog } = options
  checkFunction('log', log)
  checkFunction('wallClock', wallClock)
  if (onDivergence !== undefined && onDivergence !== 'stop' && onDivergence !== 'alarm')
    throw new RangeError("onDivergence must be 'stop' or 'alarm', or be left out to heal")
  const { maxStateBytes } = resolveNumbers(options, DEFAULT_LIMITS)
  const warnStateBytes = Math.ceil(maxStateBytes / 2)
  const limits = resolveNumbers(options, { ...DEFAULT_LIMITS, warnStateBytes })
  const cluster: ClusterOptions = {
    snapshotAgeMs: CHECKS_PER_SNAPSHOT * limits.checkIntervalMs,
    ...Object.fromEntries(Object.entries(others).filter(([name]) => !(name in limits))),
  }
  const node = resolveOptions(cluster)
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
