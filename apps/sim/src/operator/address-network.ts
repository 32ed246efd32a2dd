import type { Endpoint, Network, Port } from '@coracle/cluster'
import type { NodeId, Transport, TransportHandlers } from '@coracle/raft-core'
import type { World } from './world.ts'

interface Listener {
  readonly endpoint: Endpoint
  handlers: TransportHandlers | null
  /** Abort callbacks for incoming snapshot transfers. */
  readonly transfers: Set<() => void>
}

/**
 * A network that routes by address, like real sockets. The simulator's default network routes by
 * node ID, so it cannot model cloned members or misrouted connections.
 */
export class AddressNetwork {
  /** DNS names that resolve to multiple addresses. */
  readonly services: Map<string, () => readonly string[]> = new Map()
  /** Stale DNS records. Each record maps a host name to an outdated address. */
  readonly staleNames: Map<string, string> = new Map()
  /**
   * Number of member-to-member requests delivered. Used to detect excessive polling, because each
   * request costs a TLS handshake in production.
   */
  requests = 0
  readonly #world: World
  readonly #listeners = new Map<string, Listener>()
  readonly #cuts = new Set<string>()
  readonly #stalledUntilMs = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  cut(a: string, b: string): void {
    this.#cuts.add(`${a}>${b}`).add(`${b}>${a}`)
  }

  heal(): void {
    this.#cuts.clear()
    this.staleNames.clear()
  }

  /** Suspends delivery to the address until `untilMs`. */
  stall(address: string, untilMs: number): void {
    this.#stalledUntilMs.set(address, untilMs)
  }

  /** Unbinds the address after its process exits. */
  release(address: string): void {
    for (const fail of this.#listeners.get(address)?.transfers ?? []) fail()
    this.#listeners.delete(address)
  }

  connect(isAlive: () => boolean): Network {
    return {
      attach: (endpoint): Port => {
        const { address } = endpoint
        const listener: Listener = { endpoint, handlers: null, transfers: new Set() }
        if (isAlive()) this.#listeners.set(address, listener)
        return {
          transport: this.#transport(listener),
          request: (to, request) => this.#request(listener, to, request),
          resolve: async (name) => this.services.get(name)?.() ?? [name],
          [Symbol.asyncDispose]: async () => {
            if (this.#isListening(listener)) this.release(address)
          },
        }
      },
    }
  }

  #transport(own: Listener): Transport {
    const { clock, random, plan, tally } = this.#world
    let peers = new Map<NodeId, string>()
    const arrivalsMs = new Map<NodeId, number>()
    /**
     * Treat the peer as unreachable if a different node is listening at its address. A real
     * transport checks the node ID during the handshake.
     */
    const reach = (id: NodeId): Listener | undefined => {
      const listener = this.#reach(own, peers.get(id) ?? '')
      return listener?.endpoint.id === id ? listener : undefined
    }
    return {
      async start(handlers) {
        own.handlers = handlers
      },
      setPeers(all) {
        peers = new Map(all.map(({ id, address }) => [id, address]))
      },
      send: (message) => {
        const { to } = message
        if (!this.#isListening(own) || !peers.has(to) || random.chance(plan.loss)) return
        tally.messages += 1
        const receiver = reach(to)
        const atMs = Math.max(clock.now + this.#delay(), arrivalsMs.get(to) ?? 0)
        arrivalsMs.set(to, atMs + 1e-6)
        clock.afterSync(atMs - clock.now, () => {
          if (receiver === undefined) own.handlers?.onUnreachable(to)
          else this.#deliver(receiver, () => receiver.handlers?.onMessage(message))
        })
      },
      sendSnapshot: (message, open, { signal }) =>
        new Promise((resolve, reject) => {
          const fail = (): void => reject(new Error('the connection was closed'))
          const receiver = reach(message.to)
          if (!receiver?.handlers) return fail()
          receiver.transfers.add(fail)
          signal.addEventListener('abort', fail)
          receiver.handlers
            .onSnapshot(message, (held) =>
              this.#isListening(own) ? open(held) : Promise.reject(new Error('the sender is down')),
            )
            .finally(() => signal.removeEventListener('abort', fail))
            .then(resolve, reject)
        }),
      async [Symbol.asyncDispose]() {},
    }
  }

  #request(own: Listener, address: string, request: string): Promise<string> {
    const { clock, plan } = this.#world
    return new Promise((resolve, reject) => {
      const respond = (ms: number, settle: () => void): void =>
        clock.after(ms, () => this.#deliver(own, settle))
      const refuse = (why: string): void => respond(this.#delay(), () => reject(new Error(why)))
      respond(own.endpoint.timeoutMs, () => reject(new Error('timed out')))
      clock.after(this.#delay(), () => {
        const receiver = this.#reach(own, address)
        if (receiver === undefined) return plan.hasBlackHoles ? undefined : refuse('refused')
        this.requests += 1
        this.#deliver(receiver, () => {
          receiver.endpoint.reply(request).then(
            (reply) => this.#isListening(receiver) && respond(this.#delay(), () => resolve(reply)),
            (error: Error) => refuse(error.message),
          )
        })
      })
    })
  }

  #deliver(to: Listener, receive: () => void): void {
    const { clock } = this.#world
    const stalledMs = (this.#stalledUntilMs.get(to.endpoint.address) ?? 0) - clock.now
    if (stalledMs > 0) clock.after(stalledMs + 1e-6, () => this.#deliver(to, receive))
    else if (this.#isListening(to)) receive()
  }

  #reach(from: Listener, name: string): Listener | undefined {
    const address = this.staleNames.get(name) ?? name
    const isCut = this.#cuts.size > 0 && this.#cuts.has(`${from.endpoint.address}>${address}`)
    return isCut || !this.#isListening(from) ? undefined : this.#listeners.get(address)
  }

  #isListening(listener: Listener): boolean {
    return this.#listeners.get(listener.endpoint.address) === listener
  }

  #delay(): number {
    const { random, plan } = this.#world
    return 0.1 + random.exponential(plan.meanDelayMs)
  }
}
