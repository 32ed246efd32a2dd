import type { Network } from '@coracle/cluster'
import {
  type Environment,
  type NodeId,
  type Transport,
  type TransportHandlers,
  wrapTransport,
} from '@coracle/raft-core'
import { virtualEnvironment } from '@coracle/simulator/internal'
import type { Client, Handler } from './network.ts'
import type { HostWorld } from './world.ts'

/** The clock and sockets of one process. After it has exited, none of its callbacks run. */
export class Process implements Client {
  readonly address: string
  readonly startedAtMs: number
  readonly environment: Environment
  pausedUntilMs = 0
  /** The callbacks of the Raft node, for injecting transport events. */
  handlers: TransportHandlers | null = null
  readonly #world: HostWorld
  readonly #transports: Transport[] = []
  #isAlive = true

  readonly isAlive = (): boolean => this.#isAlive
  readonly stalledUntil = (): number => this.pausedUntilMs

  constructor(world: HostWorld, address: string) {
    const { clock, random } = world
    const { isAlive, stalledUntil } = this
    const eventLoop = { drift: 1, turnMs: 0.1, ticked() {} }
    this.#world = world
    this.address = address
    this.startedAtMs = clock.now
    this.environment = virtualEnvironment({ ...eventLoop, clock, random, isAlive, stalledUntil })
  }

  /** Creates a Raft transport at this process's address. */
  transport(id: NodeId, cluster?: string): Transport {
    const transport = this.#world.network.transport(this, id, cluster)
    this.#transports.push(transport)
    return wrapTransport(transport, {
      start: (handlers) => transport.start((this.handlers = handlers)),
    })
  }

  /** Serves requests at this process's address. Returns a function that stops listening. */
  listen(handle: Handler): () => void {
    return this.#world.network.listen(this, handle)
  }

  /** Sends a request to an address or a DNS name. */
  request(name: string, request: string, timeoutMs: number): Promise<string> {
    return this.#world.network.request(this, name, request, timeoutMs)
  }

  async lookUp(name: string): Promise<readonly string[]> {
    const { network } = this.#world
    try {
      return await network.dns.lookUp(name, this.address)
    } finally {
      await new Promise<void>((resolve) => network.deliver(this, resolve))
    }
  }

  /** Creates the `network` option of `@coracle/cluster`. */
  clusterNetwork(transportOf: (id: NodeId) => Transport = (id) => this.transport(id)): Network {
    return {
      attach: ({ id, reply, timeoutMs }) => {
        const transport = transportOf(id)
        const stopListening = this.listen((request) => reply(request))
        return {
          transport,
          request: (name, request) => this.request(name, request, timeoutMs),
          resolve: (name) => this.lookUp(name),
          async [Symbol.asyncDispose]() {
            stopListening()
            await transport[Symbol.asyncDispose]()
          },
        }
      },
    }
  }

  exit(): void {
    this.#isAlive = false
    for (const transport of this.#transports)
      this.#world.spawn(Promise.resolve(transport[Symbol.asyncDispose]()))
  }
}
