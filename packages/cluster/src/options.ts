/** Member options and their defaults. */
import {
  type Environment,
  type NodeOptions,
  resolveOptions,
  type StartNodeOptions,
  type Storage,
  systemEnvironment,
} from '@coracle/raft-core'
import {
  checkFunction,
  checkInteger,
  checkObject,
  checkOptional,
  checkOptionNames,
  checkString,
  omitUndefined,
} from '@coracle/raft-core/checks'
import { guardLog, pickNodeOptions } from '@coracle/raft-core/internal'
import { resolveNumbers } from '@coracle/raft-core/internal/node'
import { consoleLog, type Log } from '@coracle/raft-core/log'
import type { DiskSpace } from '@coracle/storage-file/internal'
import type { SocketOptions } from './network/sockets.ts'
import type { Network } from './network/network.ts'
import type { OpenChannel } from './network/peer-channel.ts'
import { name as nonEmpty, optional } from './shape.ts'
import { Warnings } from './warnings.ts'

/** Storage and peer discovery options for a member. Includes the `startNode` options. */
export interface ClusterOptions
  extends
    SocketOptions,
    Partial<NodeOptions>,
    Pick<
      StartNodeOptions<unknown>,
      'environment' | 'trace' | 'checkInvariants' | 'handOver' | 'clearRejection' | 'signal'
    > {
  /**
   * The data directory. If the directory is empty, the process starts as a new member. Required
   * unless `storage` is set.
   */
  readonly location?: string
  /**
   * Custom storage to use instead of `location`. The caller must dispose it after closing the
   * member.
   */
  readonly storage?: Storage
  /** The `host:port` advertised to peers. If omitted, the member runs standalone. */
  readonly address?: string
  /**
   * Addresses of the initial members, in any order. All initial members must use the same list.
   * They bootstrap the cluster once all of them are running with empty storage. Other members join
   * through these addresses.
   */
  readonly founders?: readonly string[]
  /**
   * When this member may create a cluster. Only the initial member whose address sorts first ever
   * does, and it always waits for all `founders`.
   *
   * - `auto` (default): whenever all initial members are empty, even if their volumes are only not
   *   mounted yet.
   * - `never`: an empty member waits for a cluster. Use this in a service.
   * - `once`: like `auto`, for a separate step that exits. Startup fails with `WRONG_STORAGE` if the
   *   storage has data, and with a RangeError on any other member.
   */
  readonly bootstrap?: 'auto' | 'never' | 'once' | undefined
  /**
   * The `host:port` addresses of an existing cluster to join. A DNS name expands to all of its
   * addresses. This option never bootstraps a cluster.
   */
  readonly join?: string | readonly string[]
  /**
   * The cluster name, 1 to 255 bytes. Peers with a different name are rejected. Default `coracle`.
   */
  readonly name?: string
  /**
   * Desired number of voters. If members specify different values, such as 3 and 5, the cluster
   * accepts any count in that range. This option never reduces the count below 3.
   *
   * If `founders` is set, the default is the number of initial members, but at least 3. Otherwise
   * the member has no preference. If no member has a preference, the cluster grows to 3 voters.
   */
  readonly voters?: number
  /**
   * Gives this member priority when the cluster chooses voters. A preferred learner is promoted in
   * place of a non-preferred voter. Defaults to true for members listed in `founders`.
   */
  readonly preferred?: boolean
  /**
   * The member's failure domain, such as an availability zone or rack (1 to 255 bytes). The cluster
   * spreads its voters across zones, even if that means demoting a `preferred` member. By default,
   * each member counts as a separate zone.
   */
  readonly zone?: string | undefined
  /**
   * Whether startup waits for a quorum. If false, a member with data starts once it has applied its
   * local log, and serves local reads until a quorum is available. `health().isReady` shows when it
   * has rejoined. Default true.
   */
  readonly waitForMajority?: boolean
  /**
   * How long to wait for another process to release `location` before failing with `LOCKED`.
   * Default 0.
   */
  readonly lockTimeoutMs?: number
  /** How long a voter can be unresponsive or stalled before a learner replaces it. Default 30 s. */
  readonly replaceAfterMs?: number
  /** How long a learner can be unresponsive before it is permanently removed. Default 24 h. */
  readonly removeAfterMs?: number
  /** Custom network to use instead of sockets, such as {@link inProcessNetwork}. */
  readonly network?: Network
  /** Receives operational log events. Default: {@link consoleLog}. */
  readonly log?: Log
  /**
   * Runs the Raft protocol, log and transport in a worker thread, so that a busy event loop does not
   * delay other members or cause elections. The state machine stays in the calling thread. Cannot be
   * combined with `storage`, `network`, `transport` or `environment`. Default false.
   */
  readonly workerThread?: boolean | undefined
}

/** The duration and size of a completed log append. */
export type StorageWrite = Parameters<NonNullable<MemberOptions<unknown>['onWrite']>>[0]

export interface MemberOptions<Result>
  extends ClusterOptions, Pick<StartNodeOptions<Result>, 'stateMachine' | 'copyCommands'> {
  /**
   * Wraps the network, so that other packages can send their own requests over the authenticated
   * peer port.
   *
   * @internal
   */
  readonly wrapNetwork?: (network: Network) => Network
  /**
   * Lets another package exchange one-way messages with its peers. Unlike requests, they use the
   * open Raft connections.
   *
   * @internal
   */
  readonly openChannel?: OpenChannel
  /**
   * Lets another package instrument the node's storage.
   *
   * @internal
   */
  readonly wrapStorage?: (storage: Storage) => Storage
  /**
   * Called after each Raft log write. Use this hook instead of `wrapStorage` if `workerThread` is
   * set.
   *
   * @internal
   */
  readonly onWrite?: ((write: { readonly ms: number; readonly bytes: number }) => void) | undefined
  /**
   * Handles disk-full errors for both the state machine and the Raft log. Disposed with the member.
   *
   * @internal
   */
  readonly space?: DiskSpace
}

export interface Settings {
  readonly name: string
  readonly address: string
  /**
   * The addresses of the initial members. They are sorted, because the member with the first
   * address bootstraps the cluster.
   */
  readonly founders: readonly string[]
  readonly bootstrap: NonNullable<ClusterOptions['bootstrap']>
  readonly join: readonly string[]
  /** Desired voter count, or undefined for no preference. */
  readonly voters: number | undefined
  readonly isPreferred: boolean
  readonly zone: string | undefined
  readonly waitForMajority: boolean
  readonly handOver: boolean
  readonly lockTimeoutMs: number
  readonly replaceAfterMs: number
  readonly removeAfterMs: number
  readonly electionMs: number
  /** Timeout after which a disk write, commit or read is considered stalled. */
  readonly stallMs: number
  readonly node: NodeOptions
  readonly environment: Environment
  readonly log: Log
  readonly warnings: Warnings
}

/** Placeholder address of a standalone member. */
export const NO_ADDRESS = ''

/** The smallest voter count that tolerates one failure. */
export const DEFAULT_VOTERS = 3

const FOR_PEERS = ['secret', 'tls', 'tlsFiles', 'insecure', 'listen'] as const

/** Option names not covered by `NodeOptions`. The type ensures that the list is exhaustive. */
const OWN_OPTIONS: Record<Exclude<keyof MemberOptions<unknown>, keyof NodeOptions>, true> = {
  stateMachine: true,
  location: true,
  storage: true,
  address: true,
  founders: true,
  bootstrap: true,
  join: true,
  name: true,
  secret: true,
  tls: true,
  tlsFiles: true,
  insecure: true,
  listen: true,
  transport: true,
  network: true,
  wrapNetwork: true,
  openChannel: true,
  wrapStorage: true,
  onWrite: true,
  workerThread: true,
  space: true,
  voters: true,
  preferred: true,
  zone: true,
  replaceAfterMs: true,
  removeAfterMs: true,
  waitForMajority: true,
  lockTimeoutMs: true,
  log: true,
  signal: true,
  environment: true,
  trace: true,
  checkInvariants: true,
  handOver: true,
  clearRejection: true,
  copyCommands: true,
}

export const MEMBER_OPTIONS = Object.keys({
  ...OWN_OPTIONS,
  ...resolveOptions({}),
}) as readonly (keyof MemberOptions<unknown>)[]

/**
 * Validates the options and applies defaults. Throws a TypeError or RangeError that names the
 * invalid option.
 */
export function resolveSettings(options: ClusterOptions): Settings {
  checkObject('options', options)
  checkOptionNames('startMember', options, MEMBER_OPTIONS)
  const { name = 'coracle', address = NO_ADDRESS, log = consoleLog, lockTimeoutMs = 0 } = options
  checkString('address', address)
  checkFunction('log', log)
  checkInteger('lockTimeoutMs', lockTimeoutMs)
  checkOptional(options, {
    preferred: 'boolean',
    waitForMajority: 'boolean',
    workerThread: 'boolean',
    clearRejection: 'string',
  })
  checkLocationOrStorage(options)
  const zone = optional(nonEmpty)(options.zone, 'zone')
  const founders = addressList('founders', options.founders ?? [])
  const join = addressList('join', [options.join ?? []].flat())
  const isAlone = address === NO_ADDRESS
  if (isAlone && founders.length + join.length > 0)
    throw new TypeError('founders and join require the address of this member')
  // Options such as `secret` make sense only in a cluster. If one is set without `address`, throw
  // instead of silently running standalone.
  const forPeers = FOR_PEERS.find((option) => options[option])
  if (isAlone && forPeers !== undefined)
    throw new TypeError(
      `${forPeers} requires the address of this member: without one it runs alone`,
    )
  // A standalone member has no peers to wait for, so use the shortest valid election timeout.
  const shortest = { electionTicks: (options.heartbeatTicks ?? 1) + 1 }
  const node = pickNodeOptions(isAlone ? { ...shortest, ...omitUndefined(options) } : options)
  const { voters, ...timeouts } = resolveNumbers(options, {
    voters: Math.max(DEFAULT_VOTERS, founders.length),
    replaceAfterMs: 30_000,
    removeAfterMs: 86_400_000,
  })
  const electionMs = node.electionTicks * node.tickMs
  const guarded = guardLog(log)
  return {
    name,
    address,
    founders: isAlone ? [address] : founders,
    bootstrap: resolveBootstrap(options, founders),
    join,
    voters: options.voters === undefined && founders.length === 0 ? undefined : voters,
    isPreferred: options.preferred ?? founders.includes(address),
    zone,
    waitForMajority: options.waitForMajority ?? true,
    // Disable leadership transfer by default if there is a custom environment, as `startNode` does.
    // The transfer waits on the clock, so `close` could hang under a simulated clock.
    handOver: options.handOver ?? options.environment === undefined,
    lockTimeoutMs,
    ...timeouts,
    electionMs,
    stallMs: Math.max(electionMs, (node.requestTimeoutTicks * node.tickMs) / 2),
    node,
    environment: options.environment ?? systemEnvironment(),
    log: guarded,
    warnings: new Warnings(guarded),
  }
}

export function checkLocationOrStorage(
  options: Pick<ClusterOptions, 'location' | 'storage'>,
): void {
  if ((options.location === undefined) === (options.storage === undefined))
    throw new TypeError('exactly one of location and storage is required')
}

function resolveBootstrap(
  { address, bootstrap = 'auto' }: ClusterOptions,
  [first]: readonly string[],
): Settings['bootstrap'] {
  if (!['auto', 'never', 'once'].includes(bootstrap))
    throw new RangeError("bootstrap must be 'auto', 'never' or 'once'")
  if (bootstrap !== 'auto' && !address)
    throw new TypeError('bootstrap requires the address of this member')
  if (bootstrap === 'once' && first === undefined)
    throw new TypeError('bootstrap requires founders')
  if (bootstrap === 'once' && first !== address)
    throw new RangeError(`bootstrap the cluster on ${first}, whose address sorts first in founders`)
  return bootstrap
}

function addressList(option: string, addresses: readonly string[]): readonly string[] {
  if (!Array.isArray(addresses) || addresses.some((each) => typeof each !== 'string'))
    throw new TypeError(`${option} must be a list of addresses`)
  if (new Set(addresses).size < addresses.length)
    throw new RangeError(`${option} contains an address twice`)
  return (addresses as readonly string[]).toSorted()
}
