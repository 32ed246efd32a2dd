import {
  type Message,
  type NodeId,
  type OpenSnapshot,
  type Peer,
  type Transport,
  wrapHandlers,
  wrapTransport,
} from '@coracle/raft-core'
import { type NetworkConditions, type Random, VirtualNetwork } from '@coracle/simulator/internal'
import type { RecordedWorld } from '../world.ts'
import type { Capabilities } from './capabilities.ts'
import { Dns } from './dns.ts'

type World = RecordedWorld & { readonly capabilities: Capabilities }

export interface Conditions extends Partial<Omit<NetworkConditions, 'hasBulkLane'>> {
  /**
   * If true, a request to an address with no listener times out instead of being refused, and
   * transports cannot detect that a peer has exited.
   */
  readonly hasBlackHoles?: boolean
}

/** The network's view of a process. */
export interface Client {
  readonly address: string
  readonly isAlive: () => boolean
  readonly stalledUntil: () => number
}

/** Handles a request from the address `from`. The caller receives the response or the error. */
export type Handler = (request: string, from: string) => Promise<string>

const RELIABLE: NetworkConditions = {
  minDelayMs: 0.1,
  meanDelayMs: 1,
  loss: 0,
  duplication: 0,
  reorders: false,
  hold: 0,
  holdMs: 0,
  streamBreak: 0,
  notice: 0,
}

/** One-way trips needed to open a connection: a round trip for TCP and one for TLS. */
const HANDSHAKE_TRIPS = 4

/**
 * A network that routes by address, like real sockets. `cut`, `slowDown` and `isCut` take addresses.
 *
 * The underlying network knows each node as "ID at address". A message therefore arrives only if the
 * intended node listens at the address, as a real transport checks during the handshake.
 */
export class AddressNetwork extends VirtualNetwork {
  readonly dns: Dns
  /** Number of requests delivered. Each request costs a TLS handshake in production. */
  requests = 0
  /** Called when a response is sent. Returns an extra delay in milliseconds. */
  onResponse: (address: string, response: string) => number = () => 0
  /** The end of each route's latest partition, or infinity while it lasts. */
  readonly #cutUntilMs = new Map<string, number>()
  readonly #world: World
  readonly #options: Conditions
  readonly #dropped = new Set<string>()
  readonly #listeners = new Map<string, { readonly client: Client; readonly handle: Handler }>()

  constructor(world: World, random: Random, conditions: Conditions) {
    super({
      clock: world.clock,
      random,
      conditions: { ...RELIABLE, ...conditions, hasBulkLane: world.capabilities.hasBulkLane },
      hostOf: (name) => name.slice(name.indexOf('@') + 1),
      injected: (fault) => world.coverage.add(`fault: ${fault}`),
      misunderstood: (why) => world.violated('messages decode', why),
    })
    this.#world = world
    this.dns = new Dns(world.clock)
    this.#options = conditions
  }

  override cut(from: string, to: string): void {
    this.#cutUntilMs.set(`${from}>${to}`, Infinity)
    super.cut(from, to)
  }

  /** Drops the traffic between two addresses in both directions. */
  partition(a: string, b: string): void {
    this.cut(a, b)
    this.cut(b, a)
  }

  /** Drops the Raft messages on one of the connections from one address to another. */
  cutLane(from: string, to: string, lane: 'control' | 'bulk'): void {
    this.#cutUntilMs.set(`${from}>${to}`, Infinity)
    this.delayLane(from, to, lane, Infinity)
  }

  override heal(): void {
    for (const [route, untilMs] of this.#cutUntilMs)
      this.#cutUntilMs.set(route, Math.min(untilMs, this.clock.now))
    super.heal()
  }

  /** Whether traffic between two addresses was dropped, in either direction, after `sinceMs`. */
  werePartitioned(a: string, b: string, sinceMs: number): boolean {
    return [`${a}>${b}`, `${b}>${a}`].some((route) => (this.#cutUntilMs.get(route) ?? -1) > sinceMs)
  }

  /** Serves requests at the client's address. Returns a function that stops listening. */
  listen(client: Client, handle: Handler): () => void {
    const { address } = client
    const listener = { client, handle }
    if (client.isAlive()) this.#listeners.set(address, listener)
    return () => this.#listeners.get(address) === listener && this.#listeners.delete(address)
  }

  /** Sends one request on a new connection. Never settles if the client has exited. */
  request(client: Client, name: string, request: string, timeoutMs: number): Promise<string> {
    const from = client.address
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => this.deliver(client, () => reject(error))
      const arrive = (to: string): void => {
        const respond = (settle: () => void, extraMs = 0): void =>
          this.#transmit(to, from, extraMs, () => this.deliver(client, settle))
        const listener = this.#listeners.get(to)
        if (!listener?.client.isAlive())
          return this.#options.hasBlackHoles
            ? undefined
            : respond(() => reject(new Error('refused')))
        const { client: server, handle } = listener
        this.requests += 1
        this.deliver(server, () => {
          handle(request, from).then(
            (response) =>
              server.isAlive() && respond(() => resolve(response), this.onResponse(to, response)),
            (error: unknown) => server.isAlive() && respond(() => reject(error)),
          )
        })
      }
      if (!client.isAlive()) return
      this.clock.after(timeoutMs, () => fail(new Error('timed out')))
      const handshakeMs = HANDSHAKE_TRIPS * this.conditions.minDelayMs
      this.dns
        .lookUp(name, from)
        .then(([to = name]) => this.#transmit(from, to, handshakeMs, () => arrive(to)), fail)
    })
  }

  /** Runs the callback in the client's process: after a pause, and never after its exit. */
  deliver(client: Client, receive: () => void): void {
    const pausedMs = client.stalledUntil() - this.clock.now
    if (pausedMs > 0) this.clock.after(pausedMs, () => this.deliver(client, receive))
    else if (client.isAlive()) receive()
  }

  /**
   * Creates the Raft transport of the node `id`, which reaches only nodes with the same `cluster`
   * name. Dispose it when the client exits.
   */
  transport(client: Client, id: NodeId, cluster = ''): Transport {
    const own = nameOf({ id, address: client.address }, cluster)
    const { peerStatus, maxMessageBytes, hasNodeId, forwardsSnapshotBase } =
      this.#world.capabilities
    const detectsExits = peerStatus !== 'none' && this.#options.hasBlackHoles !== true
    let peers = new Map<NodeId, string>()
    let isOpen = true
    const isAlive = (): boolean => isOpen && client.isAlive()
    const sent = ({ type }: Message, { length }: Uint8Array): void => {
      if (length > (maxMessageBytes ?? Infinity))
        this.#world.violated('transport contract', `${id} sent ${length} bytes in one ${type}`)
    }
    const inner = this.attach({ ...client, id: own, isAlive, isLaterVersion: false, sent })
    const locate = (peer: NodeId): string =>
      nameOf({ id: peer, address: this.dns.route(peers.get(peer) ?? '') }, cluster)
    const outgoing = <Sent extends Message>(message: Sent): Sent => ({
      ...message,
      from: own,
      to: locate(message.to),
    })
    const incoming = <Sent extends Message>(message: Sent): Sent => ({
      ...message,
      from: idOf(message.from),
      to: id,
    })
    const forward = (open: OpenSnapshot): OpenSnapshot =>
      forwardsSnapshotBase ? open : ({ bytes, checksum }) => open({ bytes, checksum })
    const isCurrent = (name: string): boolean => name === locate(idOf(name))
    return wrapTransport(inner, {
      ...(hasNodeId && { nodeId: id }),
      ...(maxMessageBytes !== undefined && { maxMessageBytes }),
      ...(peerStatus === 'declared' && { reportsPeerStatus: true }),
      start: (handlers) =>
        inner.start(
          wrapHandlers(handlers, {
            onMessage: (message) =>
              this.#dropped.has(message.from) || handlers.onMessage(incoming(message)),
            onSnapshot: (message, open) => handlers.onSnapshot(incoming(message), forward(open)),
            onUnreachable: (name) => handlers.onUnreachable(idOf(name)),
            onDown: (name) =>
              isCurrent(name) && this.handlersOf(name) === null && handlers.onDown?.(idOf(name)),
            onUp: (name) => peerStatus !== 'none' && isCurrent(name) && handlers.onUp?.(idOf(name)),
          }),
        ),
      isRunningAt: async (address) => {
        const name = nameOf({ id, address: this.dns.route(address) }, cluster)
        const isCut = this.isCut(own, name) || this.isCut(name, own)
        return name !== own && !isCut && this.handlersOf(name) !== null
      },
      setPeers(all) {
        peers = new Map(all.map((peer) => [peer.id, peer.address]))
      },
      send: (message) => {
        if (!isAlive() || !peers.has(message.to)) return
        this.#world.tally.messages += 1
        const addressed = outgoing(message)
        if (this.handlersOf(addressed.to) !== null) return this.carry(addressed)
        this.lose(own, addressed.to)
        if (detectsExits) this.reportDown(addressed.to, own)
      },
      sendSnapshot: (message, open, options) =>
        isAlive()
          ? inner.sendSnapshot(outgoing(message), open, options)
          : Promise.reject(new Error('the transport is closed')),
      [Symbol.asyncDispose]: async () => {
        if (!isOpen) return
        isOpen = false
        this.leave(own)
        if (detectsExits) for (const peer of peers.keys()) this.reportDown(own, locate(peer))
      },
    })
  }

  /** Permanently drops a node's Raft messages, including those in flight. */
  dropMessagesFrom(peer: Peer): void {
    this.#dropped.add(nameOf(peer))
  }

  /** Tells the node `to` that the connections of `peer` were closed. */
  reportExit(peer: Peer, to: Peer): void {
    this.reportDown(nameOf(peer), nameOf(to))
  }

  #transmit(from: string, to: string, extraMs: number, arrive: () => void): void {
    const { loss, hold, holdMs } = this.conditions
    // Use lower loss and delay rates than for Raft messages. Otherwise cluster bootstrap, which
    // needs two successful request rounds, would rarely complete.
    if (this.isCut(from, to) || this.random.chance(loss / 4)) return
    const heldMs = this.random.chance(hold / 4) ? this.random.next() * holdMs : 0
    this.clock.after(this.delayBetween(from, to) + heldMs + extraMs, () => {
      if (!this.isCut(from, to)) arrive()
    })
  }
}

function nameOf({ id, address }: Peer, cluster = ''): string {
  return `${cluster && `${cluster}#`}${id}@${address}`
}

function idOf(name: string): NodeId {
  return name.slice(name.indexOf('#') + 1, name.indexOf('@'))
}
