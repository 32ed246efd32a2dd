/** The in-process network that connects memory transports. */
import {
  type AllowUndefined,
  type Closable,
  type Environment,
  type Message,
  type NodeId,
  RaftError,
  systemEnvironment,
  type Transport,
} from '@coracle/raft-core'
import {
  checkArray,
  checkFunction,
  checkInteger,
  checkMethods,
  checkObject,
  checkOptionNames,
  checkString,
  wrongType,
} from '@coracle/raft-core/checks'
import { type Delay, Faults, type Rule } from './faults.ts'
import { type NetworkAccess, MemoryTransport, type Stream } from './transport.ts'

export interface MemoryNetworkOptions {
  /** Source of time, randomness and scheduling. Defaults to the system environment. */
  readonly environment?: Environment
  /**
   * Maximum number of messages in each receive queue, and in each link's delay queue. Further
   * messages are dropped. Default 100000.
   */
  readonly maxQueuedMessages?: number
}

/**
 * An in-process network that creates and connects transports. Faults can be injected at any time.
 */
export interface MemoryNetwork {
  /**
   * Creates a transport for `id`, which is connected from `start` until it is disposed. Peers are
   * identified by id only; addresses are ignored.
   */
  transport(id: NodeId): Transport & Closable

  /**
   * Disconnects `a` and `b`. Drops all messages between them, including in-flight messages, and
   * aborts snapshot transfers. With `oneWay`, only messages from `a` to `b` are dropped.
   */
  cut(a: NodeId, b: NodeId, options?: { readonly oneWay?: boolean | undefined }): void

  /**
   * Partitions the network, so that nodes in different groups cannot communicate. Unlisted nodes
   * are unaffected.
   */
  partition(...groups: readonly (readonly NodeId[])[]): void

  /** Reconnects two nodes, or all nodes if called without arguments. */
  heal(a?: NodeId, b?: NodeId): void

  /** Drops each message with the given probability. Pass 0 to disable message loss. */
  lose(probability: number): void

  /** Adds latency to each message, preserving order. Pass 0 to disable the delay. */
  delay(delay: number | Delay): void

  /**
   * Adds an interceptor that can drop or replace messages, and returns a function that removes it.
   * Interceptors run in registration order. For snapshot transfers, they receive the
   * install-snapshot message.
   */
  intercept(rule: Rule): () => void
}

/** Creates a network, initially without faults. */
export function memoryNetwork(options: AllowUndefined<MemoryNetworkOptions> = {}): MemoryNetwork {
  checkObject('options', options)
  checkOptionNames('memoryNetwork', options, ['environment', 'maxQueuedMessages'])
  const maxQueuedMessages = options.maxQueuedMessages ?? 100_000
  checkInteger('maxQueuedMessages', maxQueuedMessages, 1)
  if (options.environment)
    checkMethods('environment', options.environment, ['now', 'random', 'schedule', 'every'])
  return new Network(options.environment ?? systemEnvironment(), maxQueuedMessages)
}

class Network implements MemoryNetwork, NetworkAccess {
  readonly environment: Environment
  readonly maxQueuedMessages: number
  readonly faults: Faults
  readonly #members = new Map<NodeId, MemoryTransport>()
  readonly #streams = new Set<Stream>()

  constructor(environment: Environment, maxQueuedMessages: number) {
    this.environment = environment
    this.maxQueuedMessages = maxQueuedMessages
    this.faults = new Faults(environment, maxQueuedMessages, (message) => {
      this.#members.get(message.to)?.receive(message)
      // The sender left the network while this message was delayed.
      if (!this.#members.has(message.from)) this.#reportDown(message.from, message.to)
    })
  }

  transport(id: NodeId): Transport & Closable {
    checkString('id', id)
    return new MemoryTransport(id, this)
  }

  cut(a: NodeId, b: NodeId, options: { readonly oneWay?: boolean | undefined } = {}): void {
    checkGroup([a, b])
    checkOptionNames('cut', options, ['oneWay'])
    this.faults.cut(a, b)
    if (options.oneWay !== true) this.faults.cut(b, a)
    // A snapshot transfer needs both directions, because the receiver acknowledges it.
    this.#breakStreams(
      ({ from, to }) => (from === a && to === b) || (from === b && to === a),
      'the nodes were disconnected',
    )
  }

  partition(...groups: readonly (readonly NodeId[])[]): void {
    for (const group of groups) checkGroup(group)
    for (const group of groups)
      for (const other of groups)
        if (group !== other) for (const a of group) for (const b of other) this.cut(a, b)
  }

  heal(a?: NodeId, b?: NodeId): void {
    if (a === undefined || b === undefined) return this.faults.mendAll()
    checkGroup([a, b])
    this.faults.mend(a, b)
    this.faults.mend(b, a)
  }

  lose(probability: number): void {
    this.faults.lose(probability)
  }

  delay(delay: number | Delay): void {
    checkOptionNames('delay', delay, ['minMs', 'maxMs'])
    const { minMs, maxMs } =
      typeof delay === 'number' ? { minMs: delay, maxMs: delay } : { ...delay }
    if (typeof minMs !== 'number' || typeof maxMs !== 'number')
      throw wrongType('delay', 'a number or { minMs, maxMs }', delay)
    this.faults.delay({ minMs, maxMs })
  }

  intercept(rule: Rule): () => void {
    checkFunction('rule', rule)
    return this.faults.intercept(rule)
  }

  join(id: NodeId, member: MemoryTransport): void {
    if (this.#members.has(id)) throw new Error(`node ${id} is already connected to the network`)
    this.#members.set(id, member)
  }

  leave(id: NodeId, member: MemoryTransport): void {
    if (this.#members.get(id) !== member) return
    this.#members.delete(id)
    this.#breakStreams(({ from, to }) => from === id || to === id, `node ${id} left the network`)
    for (const other of this.#members.keys()) this.#reportDown(id, other)
  }

  /** Reports a peer as down, unless a partition prevents the receiver from detecting it. */
  #reportDown(peer: NodeId, to: NodeId): void {
    if (!this.faults.isCut(peer, to) && !this.faults.isCut(to, peer))
      this.#members.get(to)?.reportDown(peer)
  }

  carry(message: Message): boolean {
    const receiver = this.#members.get(message.to)
    if (receiver === undefined) return false
    if (!this.faults.active) return receiver.receive(message)
    if (this.faults.isCut(message.from, message.to)) return false
    this.faults.carry(message)
    return true
  }

  openStream(from: NodeId, to: NodeId): { receiver: MemoryTransport; stream: Stream } {
    const receiver = this.#members.get(to)
    const cut = this.faults.isCut(from, to) || this.faults.isCut(to, from)
    if (receiver === undefined || cut)
      throw new RaftError('UNAVAILABLE', `node ${to} is not reachable`)
    const stream = { from, to, broken: new AbortController() }
    this.#streams.add(stream)
    return { receiver, stream }
  }

  closeStream(stream: Stream): void {
    this.#streams.delete(stream)
  }

  #breakStreams(which: (stream: Stream) => boolean, why: string): void {
    for (const stream of this.#streams)
      if (which(stream)) stream.broken.abort(new RaftError('UNAVAILABLE', why))
  }
}

/**
 * Requires string ids. Passing node objects by mistake would otherwise silently inject no fault.
 */
function checkGroup(ids: readonly NodeId[]): void {
  checkArray('a group', ids)
  for (const id of ids) checkString('the id of a node', id)
}
