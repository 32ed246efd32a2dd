/** Service options and defaults. */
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
     * Overrides `id` once it returns a non-null value.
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
  /** The metrics to update. Default: a new instance, without storage or peer instrumentation. */
  readonly metrics?: EtcdMetrics
  /**
   * `extensive` also measures the duration of calls per method, as etcd's `--metrics=extensive`, at a
   * small cost per call. Default `basic`.
   */
  readonly metricsDetail?: 'basic' | 'extensive'
  /**
   * The node's election timeout, in milliseconds. Default: 1000.
   *
   * The minimum lease TTL is 1.5 timeouts, and a leader change extends leases by one timeout.
   * Streams that require a leader close after three timeouts without a leader. Other calls that
   * require a leader are accepted for up to one timeout during an election.
   */
  readonly electionTimeoutMs?: number
  /**
   * Whether to keep statistics of requests, clients and the disk for `coracle.Inspection`, in bounded
   * memory. Default false.
   */
  readonly statistics?: boolean
  /** The server version reported by `coracle.Inspection`. Default: none. */
  readonly serverVersion?: string
  /**
   * The node's tick interval, in milliseconds. If set, `coracle.Inspection` reports the time since
   * each member last responded. Default: none.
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
   * While this returns true, the member rejects puts and reports NOSPACE. Other members are not
   * affected. Default: always false.
   */
  readonly isDiskFull?: () => boolean
  /**
   * While this returns true, `Status` reports a "catching up" error to warn that its revision may
   * be stale. Default: always false.
   */
  readonly isCatchingUp?: () => boolean
  /**
   * Lets a learner serve all calls by forwarding proposals and reads like a follower. Intended for
   * clients that cannot fail over. Default: false.
   *
   * @internal
   */
  readonly servesAsLearner?: boolean
  /** Source of time and randomness. Default: the system environment. */
  readonly environment?: Environment
}

/** Service options with defaults applied, available as `context.options`. */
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
