import {
  type InstallSnapshot,
  type Message,
  type NodeId,
  type OpenSnapshot,
  type Transport,
  type TransportHandlers,
  wrapHandlers,
  wrapTransport,
} from '@coracle/raft-core'
import { crc32, encodeMessage } from '@coracle/raft-core/codec'
import type { Random } from '../environment/random.ts'
import { steadyEnvironment } from '../environment/virtual-environment.ts'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import type { Fault } from '../environment/faults.ts'
import type { Network, Endpoint } from './network.ts'
import type { TestedNetwork, TransportWorld } from './under-test.ts'
import type { NetworkConditions } from './virtual-network.ts'

/** In-flight messages from a running node to one peer, oldest first. */
interface Link {
  readonly from: NodeId
  readonly to: NodeId
  readonly sent: string[]
}

/**
 * Wraps a custom network and checks that messages are delivered in order, at most once and
 * unmodified.
 */
export class CheckedNetwork implements Network {
  readonly clock: VirtualClock
  readonly #inner: TestedNetwork
  readonly #breach: (why: string) => void
  readonly #transports = new Map<NodeId, CheckedTransport>()
  readonly #links = new Map<CheckedTransport, Map<NodeId, Link>>()

  constructor(parts: {
    readonly clock: VirtualClock
    readonly random: Random
    readonly conditions: NetworkConditions
    readonly injected: (fault: Fault) => void
    readonly open: (world: TransportWorld) => TestedNetwork
    readonly breach: (why: string) => void
  }) {
    const { clock, random, conditions } = parts
    this.clock = clock
    this.#breach = parts.breach
    this.#inner = parts.open({ environment: steadyEnvironment(clock, random) })
    const { minDelayMs, meanDelayMs, loss } = conditions
    this.#inner.delay({ minMs: minDelayMs, maxMs: minDelayMs + 2 * meanDelayMs })
    this.#inner.lose(loss)
    if (loss > 0) parts.injected('message lost')
  }

  attach(endpoint: Endpoint): Transport {
    const inner = this.#inner.transport(endpoint.id)
    const transport = new CheckedTransport(this, endpoint, inner)
    this.#transports.set(endpoint.id, transport)
    this.#links.set(transport, new Map())
    return wrapTransport(inner, transport)
  }

  leave(id: NodeId): void {
    const transport = this.#transports.get(id)
    this.#transports.delete(id)
    transport?.[Symbol.asyncDispose]().then(undefined, (error: unknown) =>
      this.#breach(`the transport of ${id} could not be disposed: ${String(error)}`),
    )
  }

  reportDown(peer: NodeId, to: NodeId): void {
    this.#transports.get(to)?.reportDown(peer)
  }

  cut(from: NodeId, to: NodeId): void {
    this.#inner.cut(from, to, { oneWay: true })
  }

  heal(): void {
    this.#inner.heal()
  }

  endFaults(): void {
    this.#inner.lose(0)
    this.#inner.delay({ minMs: 0, maxMs: 2 })
  }

  noteSent(transport: CheckedTransport, message: Message, bytes: Uint8Array): void {
    const { from, to } = message
    const links = this.#links.get(transport)
    const link = links?.get(to) ?? { from, to, sent: [] }
    link.sent.push(keyOf(message, bytes))
    if (link.sent.length > MAX_IN_FLIGHT) link.sent.shift()
    links?.set(to, link)
  }

  /** Checks that a delivered message was not altered, duplicated or reordered. */
  noteArrival(receiver: NodeId, message: Message): void {
    const { type, from, to, term } = message
    const what = `a ${type} of term ${term} from ${from} to ${to}`
    if (to !== receiver) return this.#breach(`${receiver} received ${what}`)
    const key = keyOf(message, encodeMessage(message))
    for (const links of this.#links.values()) {
      const link = links.get(to)
      const at = link?.from === from ? link.sent.indexOf(key) : -1
      if (link === undefined || at < 0) continue
      link.sent.splice(0, at + 1)
      return
    }
    this.#breach(`${receiver} received ${what}, which was altered, duplicated or reordered`)
  }
}

/** Bounds memory use during a partition. Older messages are treated as lost. */
const MAX_IN_FLIGHT = 1_000

function keyOf({ type, term }: Message, bytes: Uint8Array): string {
  return `${type} ${term} ${bytes.length} ${crc32(bytes)}`
}

/** Overrides for a node's custom transport, which suspend delivery while it is stalled or down. */
class CheckedTransport implements Partial<Transport> {
  readonly #network: CheckedNetwork
  readonly #endpoint: Endpoint
  readonly #inner: Transport
  #handlers: TransportHandlers | null = null

  constructor(network: CheckedNetwork, endpoint: Endpoint, inner: Transport) {
    this.#network = network
    this.#endpoint = endpoint
    this.#inner = inner
  }

  start(handlers: TransportHandlers): Promise<void> {
    const { id } = this.#endpoint
    this.#handlers = handlers
    return this.#inner.start(
      wrapHandlers(handlers, {
        // `noteArrival` expects all messages in order.
        acceptsReordering: false,
        onMessage: (message) => {
          if (!this.#endpoint.isAlive()) return
          this.#network.noteArrival(id, message)
          this.#whenFree(() => handlers.onMessage(message))
        },
        onSnapshot: async (message, open) => {
          if (!this.#endpoint.isAlive()) throw new Error(`${id} is down`)
          return handlers.onSnapshot(message, open)
        },
        onUnreachable: (peer) => this.#whenFree(() => handlers.onUnreachable(peer)),
        onDown: (peer) => this.reportDown(peer),
        onUp: (peer) => this.#whenFree(() => handlers.onUp?.(peer)),
      }),
    )
  }

  reportDown(peer: NodeId): void {
    this.#whenFree(() => this.#handlers?.onDown?.(peer))
  }

  /** Defers deliveries while the event loop is stalled, preserving their order. */
  #whenFree(run: () => void): void {
    if (!this.#endpoint.isAlive()) return
    const { clock } = this.#network
    const wait = this.#endpoint.stalledUntil() - clock.now
    if (wait > 0) clock.afterSync(wait, () => this.#whenFree(run))
    else run()
  }

  send(message: Message): void {
    if (!this.#endpoint.isAlive()) return
    const bytes = encodeMessage(message)
    this.#endpoint.sent(message, bytes)
    this.#network.noteSent(this, message, bytes)
    this.#inner.send(message)
  }

  sendSnapshot(
    message: InstallSnapshot,
    open: OpenSnapshot,
    options: { readonly signal: AbortSignal },
  ): Promise<void> {
    this.#endpoint.sent(message, encodeMessage(message))
    return this.#inner.sendSnapshot(message, open, options)
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.#inner[Symbol.asyncDispose]()
  }
}
