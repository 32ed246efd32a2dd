/** The options of a member, with their defaults. */
import {
  type Environment,
  type NodeOptions,
  resolveOptions,
  type StartOptions,
  type Storage,
  systemEnvironment,
} from '@coracle/raft-core'
import { checkFunction } from '@coracle/raft-core/checks'
import { resolveNumbers } from '@coracle/raft-core/transport'
import { consoleLog, type Log } from './log.ts'
import type { SocketOptions } from './network/sockets.ts'
import type { Network } from './network/network.ts'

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
   * Learners are promoted until there are this many voters. The same on all members. Default 3, or
   * the number of founders if that is greater.
   */
  readonly voters?: number
  /** A voter that is silent for this long yields to a learner, if there is one. Default 30 s. */
  readonly replaceAfterMs?: number
  /** A learner that is silent for this long is removed permanently. Default 24 h. */
  readonly removeAfterMs?: number
  /** A network instead of sockets, such as {@link inProcessNetwork}. */
  readonly network?: Network
  /** Receives events for operators. Default: {@link consoleLog}. */
  readonly log?: Log
}

export interface MemberOptions<Result>
  extends ClusterOptions, Pick<StartOptions<Result>, 'stateMachine' | 'copyCommands'> {}

export interface Settings {
  readonly name: string
  readonly address: string
  /** Sorted, so that all founders agree on the first. */
  readonly founders: readonly string[]
  readonly join: readonly string[]
  readonly voters: number
  readonly replaceAfterMs: number
  readonly removeAfterMs: number
  readonly electionMs: number
  readonly node: NodeOptions
  readonly environment: Environment
  readonly log: Log
}

/** The address of a member that runs alone. */
export const NO_ADDRESS = ''

const FOR_PEERS = ['secret', 'tls', 'insecure', 'listen'] as const

/** Throws a TypeError or a RangeError that names the invalid option. */
export function resolveSettings(options: ClusterOptions): Settings {
  const { name = 'coracle', address = NO_ADDRESS, log = consoleLog } = options
  checkFunction('log', log)
  if ((options.location === undefined) === (options.storage === undefined))
    throw new TypeError('exactly one of location and storage is required')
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
  return {
    name,
    address,
    founders: isAlone ? [address] : founders,
    join,
    ...resolveNumbers(options, {
      voters: Math.max(3, founders.length),
      replaceAfterMs: 30_000,
      removeAfterMs: 86_400_000,
    }),
    electionMs: node.electionTicks * node.tickMs,
    node,
    environment: options.environment ?? systemEnvironment(),
    log,
  }
}

function addressList(option: string, addresses: readonly string[]): readonly string[] {
  if (!Array.isArray(addresses) || addresses.some((each) => typeof each !== 'string'))
    throw new TypeError(`${option} must be a list of addresses`)
  if (new Set(addresses).size < addresses.length)
    throw new RangeError(`${option} contains an address twice`)
  return (addresses as readonly string[]).toSorted()
}
