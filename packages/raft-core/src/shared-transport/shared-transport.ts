/** Runs many Raft groups over one transport. */
import { checkMethods, checkObject, checkOptional, checkOptionNames } from '../arguments/checks.ts'
import type { Closable } from '../contracts/closable.ts'
import type { Transport } from '../contracts/transport.ts'
import { RaftError } from '../errors.ts'
import { idFrom, peersFrom } from '../node/arguments.ts'
import type { StartNodeOptions } from '../node/node.ts'
import { SharedBudget, type SharedBudgets } from '../node/proposals/shared-budget.ts'
import type { NodeOptions } from '../options.ts'
import { type Environment, systemEnvironment } from '../platform/environment.ts'
import { resolveNumbers } from '../transport/options.ts'
import type { AllowUndefined, NodeId, Peer } from '../types.ts'
import { guardCallback, warnThrough } from '../warnings/callbacks.ts'
import { type OnWarning, type Warn, warningLimit } from '../warnings/warnings.ts'
import { Dispatcher, type Listener, type StoppedGroup } from './dispatcher.ts'
import { GroupTransport, type SharedState } from './group-transport.ts'
import { Links } from './links.ts'
import { Pacer } from './pacer.ts'
import { NO_STAMP } from './packets.ts'
import { HEARTBEAT_MS } from './peer-monitor.ts'
import { shareEnvironment } from './shared-environment.ts'

export interface SharedTransportOptions {
  /** This process's id, from which its node ids are derived. Default: the transport's `nodeId`. */
  readonly id?: NodeId | undefined
  /**
   * The processes to stay connected to, whether or not a running group includes them. With mutual TLS,
   * list all processes: a caller is accepted only at an address from this list or from a running group.
   * To change the list, call `setPeers`.
   */
  readonly peers?: readonly Peer[] | undefined
  /**
   * Called when a leader or candidate contacts a group that is not running here, at most once per second
   * and group. The message is dropped, and Raft sends it again. A failure becomes a process warning.
   */
  readonly onStoppedGroup?: ((group: StoppedGroup) => unknown) | undefined
  /**
   * The limit on each of three queues, for all groups together, in bytes: entries that wait to be sent,
   * and, with a host or `nodeOptions`, pending proposals and unwritten entries. At the limit, the
   * groups with the longest queues lose messages or reject proposals. The other groups may fill the last
   * two queues up to twice the limit. Default 64 MiB.
   */
  readonly maxQueuedBytes?: number
  /**
   * The size of the log entries in flight to one process, in bytes. It bounds how long a flooding group
   * can delay the others. Set it to about twice the bandwidth times the round-trip time. Default 2 MiB.
   */
  readonly maxInflightBytes?: number
  /** Source of time and scheduling. Defaults to the system environment. */
  readonly environment?: Environment | undefined
  /** Receives warnings, such as about a peer that runs no groups. Default: a process warning. */
  readonly onWarning?: OnWarning | undefined
}

/** One transport that carries the messages of many Raft groups. */
export interface SharedTransport extends AsyncDisposable, Closable {
  /**
   * Options to spread into `startNode` or `startKvStore`. They make the nodes share their timers and
   * `maxQueuedBytes`, and lower the limits that apply to each node.
   */
  readonly nodeOptions: Partial<NodeOptions> &
    Pick<StartNodeOptions<unknown>, 'id' | 'environment' | 'handOver'>
  /**
   * Creates the transport for one run of a group. Close it when the node has stopped. Throws a RangeError
   * unless the name has 1 to 255 bytes of UTF-8.
   */
  group(name: string): Transport & Closable
  /** Starts listening. The first group also does so, so call it only to be reachable before then. */
  start(): Promise<void>
  /** Replaces the `peers` option. */
  setPeers(peers: readonly Peer[]): void
  /** Closes the transports of all groups, and the underlying transport. */
  close(): Promise<void>
}

const LIMITS = { maxQueuedBytes: 64 << 20, maxInflightBytes: 2 << 20 }
const OPTIONS = [
  'id',
  'peers',
  'onStoppedGroup',
  'maxQueuedBytes',
  'maxInflightBytes',
  'environment',
  'onWarning',
] as const

/** The defaults of a node assume that it has the process to itself. */
const NODE_LIMITS: Partial<NodeOptions> = {
  maxMessageBytes: 256 << 10,
  maxInflightBytes: 2 << 20,
  maxUncommittedBytes: 4 << 20,
  maxUnappliedBytes: 4 << 20,
  maxPendingProposalBytes: 16 << 20,
  maxPendingProposals: 10_000,
  maxWindowBytes: 256 << 10,
  maxApplyBytes: 256 << 10,
  snapshotBytes: 1 << 20,
  keepEntries: 1_000,
  keepBytes: 4 << 20,
  // A paused snapshot transfer may wait for the time slices of hundreds of others.
  partialSnapshotTicks: 36_000,
  // Lets a new group elect its leader as soon as a second member has started.
  initialElectionTickAdvance: 1,
}

/**
 * Lets many Raft groups share the port and the connections of `transport`, which must not have been
 * started. Every process of a group must use a shared transport.
 *
 * @example
 * await using network = sharedTransport(tcpTransport({ id, cluster, listen }))
 * await using transport = network.group('room-7')
 * await using node = await startNode({
 *   ...network.nodeOptions,
 *   transport,
 *   storage,
 *   stateMachine,
 *   membership,
 * })
 */
export function sharedTransport(
  transport: Transport,
  options: AllowUndefined<SharedTransportOptions> = {},
): SharedTransport {
  checkMethods('transport', transport, ['start', 'setPeers', 'send', 'sendSnapshot'])
  checkObject('options', options)
  checkOptional(options, { onStoppedGroup: 'function', onWarning: 'function' })
  const warn = warnThrough(options.onWarning)
  checkOptionNames('sharedTransport', options, OPTIONS)
  const onStopped = guardCallback(options.onStoppedGroup ?? (() => {}), (error) =>
    warn(`the onStoppedGroup callback failed: ${String(error)}`, 'CALLBACK_FAILED'),
  )
  const onContact: Listener['onContact'] = ({ name, from, mayCreate, generation }) => {
    if (generation === 0) onStopped({ name, from, mayCreate })
  }
  return share(transport, options as SharedTransportOptions, { onContact }, warn).network
}

/** A shared transport, and the internals that a group host uses. */
export interface Sharing {
  readonly network: SharedTransport
  readonly state: SharedState
  readonly budgets: SharedBudgets
}

export function share(
  transport: Transport,
  options: Omit<SharedTransportOptions, 'onStoppedGroup' | 'onWarning'> & {
    readonly maxPacedGroups?: number | undefined
    readonly maxLoadedGroups?: number | undefined
  },
  listener: Listener & { stampFor?(peer: NodeId): Uint8Array },
  warn: Warn,
): Sharing {
  const id = resolveId(transport, options)
  const { environment = systemEnvironment() } = options
  const limits = resolveNumbers(options, LIMITS)
  const stampFor = (peer: NodeId): Uint8Array => listener.stampFor?.(peer) ?? NO_STAMP
  const links = new Links({ ...limits, transport, environment, ownId: id, stampFor })
  const sharedEnvironment = shareEnvironment(environment)
  const pacer = new Pacer(sharedEnvironment, options.maxPacedGroups ?? options.maxLoadedGroups)
  const running = new Map<string, GroupTransport>()
  let listed: readonly Peer[] = []
  let starting: Promise<void> | null = null
  let closing: Promise<void> | null = null
  let stopHeartbeats: (() => void) | null = null

  async function start(): Promise<void> {
    if (closing !== null) throw new RaftError('STOPPED', 'the shared transport was disposed')
    await (starting ??= transport.start(new Dispatcher(state, listener, warn)))
    if (closing !== null) throw new RaftError('STOPPED', 'the shared transport was disposed')
    updateHeartbeats()
  }

  /** Without groups or a host, nothing needs the timer, which would keep the process alive. */
  function updateHeartbeats(): void {
    if (closing === null && (running.size > 0 || listener.onHostPacket !== undefined)) {
      stopHeartbeats ??= sharedEnvironment.every(HEARTBEAT_MS, () => links.beat())
      return
    }
    stopHeartbeats?.()
    stopHeartbeats = null
  }

  function setPeers(peers: readonly Peer[]): void {
    const previous = listed
    listed = peersFrom('peers', peers)
    for (const peer of listed) links.list(peer.id, { ...peer, isTrusted: true })
    for (const peer of previous) links.unlist(peer.id, { ...peer, isTrusted: true })
    links.announce()
  }

  async function dispose(): Promise<void> {
    for (const { pausing } of running.values()) pausing?.allowLeaving()
    await Promise.all(Array.from(running.values(), (group) => group.close()))
    updateHeartbeats()
    pacer.close()
    setPeers([])
    await transport[Symbol.asyncDispose]()
  }

  const state: SharedState = {
    id,
    transport,
    environment,
    links,
    pacer,
    limitWarning: warningLimit(environment),
    running,
    isClosing: false,
    start,
    onGroupsChanged: updateHeartbeats,
  }
  const close = (): Promise<void> => (closing ??= dispose())
  setPeers(options.peers ?? [])
  const budgets = {
    proposals: new SharedBudget(limits.maxQueuedBytes),
    entries: new SharedBudget(limits.maxQueuedBytes),
  }
  const nodeOptions = {
    ...NODE_LIMITS,
    id,
    environment: sharedEnvironment,
    handOver: options.environment === undefined,
    budgets,
  }
  const network: SharedTransport = {
    nodeOptions,
    group: (name) => new GroupTransport(name, state),
    start,
    setPeers,
    close,
    [Symbol.asyncDispose]: close,
  }
  return { network, state, budgets }
}

function resolveId({ nodeId }: Transport, { id = nodeId }: SharedTransportOptions): NodeId {
  if (id === undefined)
    throw new TypeError('the transport does not declare its nodeId: pass the id option')
  if (nodeId !== undefined && id !== nodeId)
    throw new RangeError(`the transport was created with the id ${nodeId}, not ${id}`)
  return idFrom('id', id)
}
