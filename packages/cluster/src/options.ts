/** The options of a member, with their defaults. */
import {
  type Environment,
  type NodeOptions,
  resolveOptions,
  type StartOptions,
  type Storage,
  systemEnvironment,
} from '@coracle/raft-core'
import {
  checkFunction,
  checkInteger,
  checkObject,
  checkOptional,
  checkString,
} from '@coracle/raft-core/checks'
import type { DiskSpace } from '@coracle/storage-file'
import { resolveNumbers } from '@coracle/raft-core/transport'
import { consoleLog, guardLog, type Log } from '@coracle/raft-core/log'
import type { SocketOptions } from './network/sockets.ts'
import type { Network } from './network/network.ts'
import { name as nonEmpty, optional } from './shape.ts'

/** Where a member keeps its data and finds its peers. Includes the options of `startNode`. */
export interface ClusterOptions
  extends
    SocketOptions,
    Partial<NodeOptions>,
    Pick<
      StartOptions<unknown>,
      'environment' | 'trace' | 'checkInvariants' | 'handOver' | 'signal'
    > {
  /** The data directory. An empty one makes a new member. Required, unless `storage` is set. */
  readonly location?: string
  /** A storage instead of files in `location`. The caller disposes it, after the member. */
  readonly storage?: Storage
  /** The `host:port` at which peers reach this member. Without it, the member runs alone. */
  readonly address?: string
  /**
   * The addresses of the first voters, the same on each of them, in any order. They found the
   * cluster when all of them run with an empty storage. Any other member joins through them.
   */
  readonly founders?: readonly string[]
  /**
   * The `host:port` of members of a running cluster. A DNS name stands for all its addresses.
   * Never founds a cluster.
   */
  readonly join?: string | readonly string[]
  /** Members with another name are refused. 1 to 255 bytes. Default `coracle`. */
  readonly name?: string
  /**
   * The number of voters that this member asks for. A cluster keeps its number while that lies
   * between the least and the most that its running members ask for, and never shrinks below 3 for
   * that reason. Default with `founders`: 3, or their number if that is greater. Otherwise the member
   * asks for nothing; if no member does, the cluster grows to 3.
   */
  readonly voters?: number
  /** Takes the vote of a member that is not preferred. Default: whether it is one of `founders`. */
  readonly preferred?: boolean
  /**
   * What fails together with this member, such as an availability zone or a rack: 1 to 255 bytes. The
   * votes are spread over the zones, even against `preferred`. Default: the member is a zone of its own.
   */
  readonly zone?: string | undefined
  /**
   * If false, a member with data starts as soon as it has applied its own log, and serves local reads
   * until there is a majority. `health().isReady` then tells when it has its place. Default true.
   */
  readonly waitForMajority?: boolean
  /** How long to wait while another process has `location`, before `LOCKED`. Default 0. */
  readonly lockTimeoutMs?: number
  /** A voter that is silent or stores nothing for this long yields to a learner. Default 30 s. */
  readonly replaceAfterMs?: number
  /** A learner that is silent for this long is removed permanently. Default 24 h. */
  readonly removeAfterMs?: number
  /** A network instead of sockets, such as {@link inProcessNetwork}. */
  readonly network?: Network
  /** Receives events for operators. Default: {@link consoleLog}. */
  readonly log?: Log
}

export interface MemberOptions<Result>
  extends ClusterOptions, Pick<StartOptions<Result>, 'stateMachine' | 'copyCommands'> {
  /**
   * Lets another package send its own requests through the authenticated port.
   *
   * @internal
   */
  readonly wrapNetwork?: (network: Network) => Network
  /**
   * Lets another package measure the storage that the node writes.
   *
   * @internal
   */
  readonly wrapStorage?: (storage: Storage) => Storage
  /**
   * Lets the files of the state machine wait for space together with the log. The member disposes it.
   *
   * @internal
   */
  readonly space?: DiskSpace
}

export interface Settings {
  readonly name: string
  readonly address: string
  /** Sorted, so that all founders agree on the first. */
  readonly founders: readonly string[]
  readonly join: readonly string[]
  /** Undefined if this member leaves it to the others. */
  readonly voters: number | undefined
  readonly isPreferred: boolean
  readonly zone: string | undefined
  readonly waitForMajority: boolean
  readonly handOver: boolean
  readonly lockTimeoutMs: number
  readonly replaceAfterMs: number
  readonly removeAfterMs: number
  readonly electionMs: number
  /** Work that makes no progress for this long is stalled: calls that wait for it are about to fail. */
  readonly stallMs: number
  readonly node: NodeOptions
  readonly environment: Environment
  readonly log: Log
}

/** The address of a member that runs alone. */
export const NO_ADDRESS = ''

/** The fewest voters that survive the loss of one. */
export const DEFAULT_VOTERS = 3

const FOR_PEERS = ['secret', 'tls', 'tlsFiles', 'insecure', 'listen'] as const

/** The options besides those of the node. The type keeps the list complete. */
const OWN_OPTIONS: Record<Exclude<keyof MemberOptions<unknown>, keyof NodeOptions>, true> = {
  stateMachine: true,
  location: true,
  storage: true,
  address: true,
  founders: true,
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
  wrapStorage: true,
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
  copyCommands: true,
}

/** Throws a TypeError or a RangeError that names the invalid option. */
export function resolveSettings(options: ClusterOptions): Settings {
  checkOptionNames(options, Object.keys({ ...OWN_OPTIONS, ...resolveOptions({}) }))
  const { name = 'coracle', address = NO_ADDRESS, log = consoleLog, lockTimeoutMs = 0 } = options
  checkString('address', address)
  checkFunction('log', log)
  checkInteger('lockTimeoutMs', lockTimeoutMs)
  checkOptional(options, { preferred: 'boolean', waitForMajority: 'boolean' })
  checkLocationOrStorage(options)
  const zone = optional(nonEmpty)(options.zone, 'zone')
  const founders = addressList('founders', options.founders ?? [])
  const join = addressList('join', [options.join ?? []].flat())
  const isAlone = address === NO_ADDRESS
  if (isAlone && founders.length + join.length > 0)
    throw new TypeError('founders and join require the address of this member')
  // Otherwise members that miss their address would each run alone, and seem to be a cluster.
  const forPeers = FOR_PEERS.find((option) => options[option])
  if (isAlone && forPeers !== undefined)
    throw new TypeError(
      `${forPeers} requires the address of this member: without one it runs alone`,
    )
  // A member that runs alone has no leader to wait for.
  const shortest = { electionTicks: (options.heartbeatTicks ?? 1) + 1 }
  const node = resolveOptions(isAlone ? { ...shortest, ...options } : options)
  const { voters, ...timeouts } = resolveNumbers(options, {
    voters: Math.max(DEFAULT_VOTERS, founders.length),
    replaceAfterMs: 30_000,
    removeAfterMs: 86_400_000,
  })
  const electionMs = node.electionTicks * node.tickMs
  return {
    name,
    address,
    founders: isAlone ? [address] : founders,
    join,
    voters: options.voters === undefined && founders.length === 0 ? undefined : voters,
    isPreferred: options.preferred ?? founders.includes(address),
    zone,
    waitForMajority: options.waitForMajority ?? true,
    // As for a node: with another environment, a close ends only if its time advances.
    handOver: options.handOver ?? options.environment === undefined,
    lockTimeoutMs,
    ...timeouts,
    electionMs,
    stallMs: Math.max(electionMs, (node.requestTimeoutTicks * node.tickMs) / 2),
    node,
    environment: options.environment ?? systemEnvironment(),
    log: guardLog(log),
  }
}

/** A misspelt option would silently leave its default in force. */
export function checkOptionNames(options: object, known: readonly string[]): void {
  checkObject('options', options)
  const unknown = Object.keys(options).find((name) => !known.includes(name))
  if (unknown === undefined) return
  const start = unknown.slice(0, 3).toLowerCase()
  const similar = known.filter((name) => name.startsWith(start))
  const hint = similar.length === 0 ? '' : `: did you mean ${similar.join(' or ')}?`
  throw new TypeError(`unknown option ${unknown}${hint}`)
}

export function checkLocationOrStorage(
  options: Pick<ClusterOptions, 'location' | 'storage'>,
): void {
  if ((options.location === undefined) === (options.storage === undefined))
    throw new TypeError('exactly one of location and storage is required')
}

function addressList(option: string, addresses: readonly string[]): readonly string[] {
  if (!Array.isArray(addresses) || addresses.some((each) => typeof each !== 'string'))
    throw new TypeError(`${option} must be a list of addresses`)
  if (new Set(addresses).size < addresses.length)
    throw new RangeError(`${option} contains an address twice`)
  return (addresses as readonly string[]).toSorted()
}
