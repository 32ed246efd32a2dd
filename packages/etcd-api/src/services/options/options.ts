/** The options of the services, and their defaults. */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { type Environment, type Peer, systemEnvironment } from '@coracle/raft-core'
import { checkMethods, checkObject, checkOptional, wrongType } from '@coracle/raft-core/checks'
import { systemAuthEnvironment } from './environment.ts'
import type { Forward } from './forwarding.ts'
import type { EtcdAuthOptions, EtcdLimits, EtcdNode, ResolvedOptions } from './settings.ts'
import { type AutoCompaction, checkAutoCompaction } from '../maintenance/auto-compaction.ts'
import type { EtcdMetrics } from '../metrics/etcd-metrics.ts'
import { checkId, type EtcdId } from '../../protocol/ids.ts'

const DEFAULT_LIMITS: EtcdLimits = {
  maxRequestBytes: 1_572_864,
  maxTxnOps: 128,
  quotaBackendBytes: 2 * 1024 ** 3,
  requestTimeoutMs: 7_000,
  maxPendingRequests: 50_000,
  maxPendingBytes: 256 << 20,
  maxWatchQueueBytes: 1 << 20,
  watchProgressIntervalMs: 600_000,
  electionTimeoutMs: 1_000,
}

/** Minimum values other than 1. */
const MINIMUMS: Partial<EtcdLimits> = { quotaBackendBytes: 0, watchProgressIntervalMs: 100 }

export interface EtcdServicesOptions {
  readonly node: EtcdNode
  /** The state machine that `node` applies entries to. */
  readonly stateMachine: KvStateMachine
  readonly cluster: {
    readonly id: EtcdId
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
   * timeouts without one. Default 1000.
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
  /** Default: real time. */
  readonly environment?: Environment
}

/** Applies the defaults. Throws a TypeError or RangeError that names an invalid option. */
export function resolveOptions(options: EtcdServicesOptions): ResolvedOptions {
  checkTypes(options)
  const { node, stateMachine, cluster, member, environment = systemEnvironment() } = options
  const limits = resolveLimits(options.limits ?? {})
  const { electionTimeoutMs = limits.electionTimeoutMs } = options
  if (!Number.isSafeInteger(electionTimeoutMs) || electionTimeoutMs < 1)
    throw new RangeError(
      `electionTimeoutMs must be a whole number of at minimum 1, not ${electionTimeoutMs}`,
    )
  return {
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
  checkOptional(options, { forward: 'function', defragment: 'function', isDiskFull: 'function' })
  for (const name of ['limits', 'auth', 'metrics'] as const) checkObject(name, options[name] ?? {})
  if (autoCompaction !== undefined) checkAutoCompaction(autoCompaction)
  if (environment) checkMethods('environment', environment, ['now', 'random', 'schedule', 'every'])
}

function resolveAuth(options: EtcdAuthOptions): Required<EtcdAuthOptions> {
  const { tokens = 'simple', tokenTtlMs = 300_000, bcryptCost = 10 } = options
  const { clientCertificates = false, environment = systemAuthEnvironment() } = options
  checkOptional(options, { clientCertificates: 'boolean' })
  if (tokens !== 'simple' && typeof tokens !== 'object')
    throw wrongType('auth.tokens', "'simple' or the options of JWT", tokens)
  if (!Number.isSafeInteger(tokenTtlMs) || tokenTtlMs < 1)
    throw new RangeError(`tokenTtlMs must be a whole number of at minimum 1, not ${tokenTtlMs}`)
  if (!Number.isInteger(bcryptCost) || bcryptCost < 4 || bcryptCost > 31)
    throw new RangeError(`bcryptCost must be a whole number from 4 to 31, not ${bcryptCost}`)
  return { tokens, tokenTtlMs, bcryptCost, clientCertificates, environment }
}

function resolveLimits(limits: Partial<EtcdLimits>): EtcdLimits {
  const resolved: Record<string, number> = { ...DEFAULT_LIMITS }
  for (const name of Object.keys(DEFAULT_LIMITS) as (keyof EtcdLimits)[]) {
    const value = limits[name]
    if (value === undefined) continue
    const minimum = MINIMUMS[name] ?? 1
    if (!Number.isSafeInteger(value) || value < minimum)
      throw new RangeError(`${name} must be a whole number of at minimum ${minimum}, not ${value}`)
    resolved[name] = value
  }
  return resolved as unknown as EtcdLimits
}

function checkMaxLearners(value: number): number {
  if (Number.isSafeInteger(value) && value >= 0) return value
  throw new RangeError(`cluster.maxLearners must be a whole number from 0, not ${value}`)
}

function urlsOfAddress({ address }: Peer): readonly string[] {
  return address.split(',').map((url) => (url.includes('://') ? url : `http://${url}`))
}
