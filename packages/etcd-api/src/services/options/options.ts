/** The options of the services, and their defaults. */
import type { AutoCompaction, KvStateMachine } from '@coracle/kv-state-machine'
import { checkAutoCompaction } from '@coracle/kv-state-machine/maintenance'
import { type Environment, type Peer, systemEnvironment } from '@coracle/raft-core'
import { checkMethods, checkObject, checkOptional } from '@coracle/raft-core/checks'
import { checkId, type EtcdId } from '../../protocol/ids.ts'
import { type EtcdAuthOptions, resolveAuth } from './auth.ts'
import type { Forward } from './forwarding.ts'
import { type EtcdLimits, resolveLimits } from './limits.ts'
import type { EtcdMetrics } from './metrics.ts'
import type { EtcdNode } from './node.ts'
import { checkRequestLogs, type RequestLogOptions } from './request-logs.ts'
import { checkWholeNumber } from './whole-number.ts'

export interface EtcdServicesOptions extends RequestLogOptions {
  readonly node: EtcdNode
  /** The state machine that `node` applies entries to. */
  readonly stateMachine: KvStateMachine
  readonly cluster: {
    readonly id: EtcdId
    /**
     * Takes the place of `id` once it returns one.
     *
     * @internal
     */
    readonly findId?: () => number | null
    /**
     * Converts a peer's address to the peer URLs that clients see. Default: the address, split at
     * commas, with `http://` where there is no scheme. An added member's address is its URLs, joined
     * by commas.
     */
    readonly peerUrls?: (peer: Peer) => readonly string[]
    /**
     * Reject membership changes that would cause quorum loss, as etcd's `--strict-reconfig-check`.
     * Default true.
     */
    readonly strictReconfigCheck?: boolean
    /** The maximum number of learners, as etcd's `--max-learners`. Default 1. */
    readonly maxLearners?: number
  }
  readonly member: { readonly id: EtcdId }
  readonly limits?: Partial<EtcdLimits>
  /** The metrics to update. Default: new ones, without those of storage and peers. */
  readonly metrics?: EtcdMetrics
  /**
   * `extensive` also measures the duration of calls per method, as etcd's `--metrics=extensive`, at a
   * small cost per call. Default `basic`.
   */
  readonly metricsDetail?: 'basic' | 'extensive'
  /**
   * The node's election timeout, in milliseconds. Leases last at least 1.5 times as long, and are
   * extended by it when the leader changes. Streams that require a leader end after three election
   * timeouts without one; other calls that do are still taken for one while an election runs. Default 1000.
   */
  readonly electionTimeoutMs?: number
  /**
   * Whether to keep statistics of requests, clients and the disk for `coracle.Inspection`, in bounded
   * memory. Default false.
   */
  readonly statistics?: boolean
  /** The version of the program, which `coracle.Inspection` reports. Default: none. */
  readonly serverVersion?: string
  /**
   * The length of the node's tick, in milliseconds. With it, `coracle.Inspection` reports for how long each
   * member has been silent. Default: none.
   */
  readonly tickMs?: number
  /** The node's `leaderPriority`, which `coracle.Inspection` reports. Default: none. */
  readonly leaderPriority?: number | undefined
  readonly auth?: EtcdAuthOptions
  /** Forwards calls that only the leader can execute. Default: followers reject them. */
  readonly forward?: Forward
  /** Automatic compaction of the history. Default: none. */
  readonly autoCompaction?: AutoCompaction
  /** Defragments this member's storage when a client requests it. Default: no effect. */
  readonly defragment?: () => Promise<void>
  /**
   * While this returns true, the member rejects puts and reports NOSPACE, as with that alarm. Other
   * members are not affected. Default: never.
   */
  readonly isDiskFull?: () => boolean
  /**
   * While this returns true, `Status` has an error that says so, since its revision may be far older
   * than clients have seen. Default: never.
   */
  readonly isCatchingUp?: () => boolean
  /**
   * Lifts etcd's rule that a learner refuses nearly all calls, for a member whose callers have no
   * other. Its node forwards proposals and reads as that of a follower does. Default false.
   *
   * @internal
   */
  readonly servesAsLearner?: boolean
  /** Default: real time. */
  readonly environment?: Environment
}

/**
 * What every service finds in `context.options`: all options as they were given, and in place of
 * those that have a default, or beside them, the value that applies.
 */
export interface ResolvedOptions extends Omit<EtcdServicesOptions, 'forward'> {
  readonly clusterId: EtcdId
  readonly memberId: EtcdId
  readonly peerUrls: (peer: Peer) => readonly string[]
  readonly strictReconfigCheck: boolean
  readonly maxLearners: number
  readonly forward: Forward | null
  readonly defragment: () => Promise<void>
  readonly isDiskFull: () => boolean
  readonly isCatchingUp: () => boolean
  readonly limits: EtcdLimits
  readonly electionTimeoutMs: number
  readonly auth: Required<EtcdAuthOptions>
  readonly environment: Environment
}

/** Applies the defaults. Throws a TypeError or RangeError that names an invalid option. */
export function resolveOptions(options: EtcdServicesOptions): ResolvedOptions {
  checkTypes(options)
  const { node, stateMachine, cluster, member, environment = systemEnvironment() } = options
  const limits = resolveLimits(options.limits ?? {})
  const { electionTimeoutMs = limits.electionTimeoutMs } = options
  checkWholeNumber('electionTimeoutMs', electionTimeoutMs, 1)
  return {
    ...options,
    node,
    stateMachine,
    clusterId: cluster.id,
    memberId: member.id,
    peerUrls: cluster.peerUrls ?? urlsOfAddress,
    strictReconfigCheck: cluster.strictReconfigCheck ?? true,
    maxLearners: checkMaxLearners(cluster.maxLearners ?? 1),
    forward: options.forward ?? null,
    defragment: options.defragment ?? (() => Promise.resolve()),
    isDiskFull: options.isDiskFull ?? (() => false),
    isCatchingUp: options.isCatchingUp ?? (() => false),
    limits,
    electionTimeoutMs,
    auth: resolveAuth(options.auth ?? {}),
    environment,
  }
}

function checkTypes(options: EtcdServicesOptions): void {
  checkObject('options', options)
  const { node, stateMachine, cluster, member, autoCompaction, environment } = options
  checkMethods('node', node, ['propose', 'read', 'status', 'watch'])
  checkMethods('stateMachine', stateMachine, ['cooperative', 'watchStream'])
  checkId('cluster.id', cluster?.id)
  checkId('member.id', member?.id)
  checkOptional(cluster, { peerUrls: 'function', strictReconfigCheck: 'boolean' })
  checkOptional(options, { forward: 'function', defragment: 'function' })
  checkOptional(options, { isDiskFull: 'function', isCatchingUp: 'function' })
  for (const name of ['limits', 'auth', 'metrics'] as const) checkObject(name, options[name] ?? {})
  checkRequestLogs(options)
  if (autoCompaction !== undefined) checkAutoCompaction(autoCompaction)
  if (environment) checkMethods('environment', environment, ['now', 'random', 'schedule', 'every'])
}

function checkMaxLearners(value: number): number {
  if (Number.isSafeInteger(value) && value >= 0) return value
  throw new RangeError(`cluster.maxLearners must be a whole number from 0, not ${value}`)
}

function urlsOfAddress({ address }: Peer): readonly string[] {
  return address.split(',').map((url) => (url.includes('://') ? url : `http://${url}`))
}
