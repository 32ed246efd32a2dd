/** The resolved options of the services. */
import type { KvResult, KvStateMachine } from '@coracle/kv-state-machine'
import type { Environment, Peer, RaftNode } from '@coracle/raft-core'
import type { AuthEnvironment } from './environment.ts'
import type { JwtOptions } from '../access/jwt-tokens.ts'
import type { EtcdId } from '../../protocol/ids.ts'
import type { Forward } from './forwarding.ts'

/** The part of a RaftNode that the services use. */
export type EtcdNode = Pick<
  RaftNode<KvResult>,
  'propose' | 'read' | 'status' | 'watch' | 'changeMembership' | 'transferLeadership'
>

export interface EtcdLimits {
  /** The maximum request size in bytes, as etcd's `--max-request-bytes`. Default 1.5 MiB. */
  readonly maxRequestBytes: number
  /**
   * The maximum number of comparisons or operations in a list of a transaction, as etcd's
   * `--max-txn-ops`. Default 128.
   */
  readonly maxTxnOps: number
  /**
   * The backend quota in bytes of live data, as etcd's `--quota-backend-bytes`: writes that exceed it
   * are rejected. 0 for no quota. Default 2 GiB.
   */
  readonly quotaBackendBytes: number
  /** The request timeout in milliseconds. Default 7000: etcd's 5 s and two election timeouts. */
  readonly requestTimeoutMs: number
  /** The maximum number of pending requests; further ones are rejected. Default 50000. */
  readonly maxPendingRequests: number
  /** The maximum size of all pending commands in bytes; further ones are rejected. Default 256 MiB. */
  readonly maxPendingBytes: number
  /**
   * The maximum send queue of a watch stream in bytes; beyond it, backpressure applies, and the watch
   * catches up from history. Default 1 MiB.
   */
  readonly maxWatchQueueBytes: number
  /**
   * The interval of progress notifications for idle watchers that request them, in milliseconds, as
   * etcd's `--watch-progress-notify-interval`; each stream adds up to a tenth as jitter. At least
   * 100. Default 10 minutes.
   */
  readonly watchProgressIntervalMs: number
  /** @deprecated Use the option `electionTimeoutMs` beside `limits`, which takes precedence. */
  readonly electionTimeoutMs: number
}

/** How users are authenticated, once authentication is enabled. */
export interface EtcdAuthOptions {
  /** The type of tokens: opaque ones that the members keep, or signed ones (JWT). Default `simple`. */
  readonly tokens?: 'simple' | JwtOptions
  /** The time from the last use of a simple token to its expiry, in milliseconds. Default 5 minutes. */
  readonly tokenTtlMs?: number
  /** The cost of bcrypt, from 4 to 31; each step doubles it. Default 10. */
  readonly bcryptCost?: number
  /** Authenticate clients without a token by the common name of their verified certificate. Default false. */
  readonly clientCertificates?: boolean
  /** Default: wall-clock time and secure random bytes. */
  readonly environment?: AuthEnvironment
}

export interface ResolvedOptions {
  readonly node: EtcdNode
  readonly stateMachine: KvStateMachine
  readonly clusterId: EtcdId
  readonly memberId: EtcdId
  readonly peerUrls: (peer: Peer) => readonly string[]
  readonly strictReconfigCheck: boolean
  readonly maxLearners: number
  readonly forward: Forward | null
  readonly defragment: () => Promise<void>
  readonly isDiskFull: () => boolean
  readonly limits: EtcdLimits
  readonly electionTimeoutMs: number
  readonly auth: Required<EtcdAuthOptions>
  readonly environment: Environment
}
