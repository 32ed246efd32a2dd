/** Chooses the endpoint: one at a time, and the next when it fails. */
import { type Carrier, type Connection, NotSentError } from '../call/carrier.ts'
import { dial, reasonOf } from './dial.ts'
import type { Endpoint } from './endpoint.ts'
import { Http2Connection } from './http2-connection.ts'
import type { NetworkSettings } from './options.ts'

/**
 * Proxies limit the streams of a connection, nginx to 128. If watches held them all, no call would get
 * through, so the carrier opens further connections, up to this number.
 */
const MAX_CONNECTIONS = 128
/** For this long after all endpoints have failed, calls get that failure and start no new round. */
const REDIAL_PAUSE_MS = 20

export class NetworkCarrier implements Carrier {
  readonly #settings: NetworkSettings
  /** Also those that only finish their calls. */
  readonly #connections = new Set<Http2Connection>()
  readonly #closed = new AbortController()
  #current = 0
  #dialing: Promise<void> | null = null
  #failure: { readonly error: NotSentError; readonly until: number } | null = null

  constructor(settings: NetworkSettings) {
    this.#settings = settings
  }

  get endpoint(): string {
    return (this.#settings.endpoints[this.#current] as Endpoint).name
  }

  ready(): Connection | null {
    for (const connection of this.#connections) if (connection.hasRoom) return connection
    return null
  }

  connect(): Promise<void> {
    return (this.#dialing ??= this.#dialInTurn().finally(() => {
      this.#dialing = null
    }))
  }

  async close(): Promise<void> {
    this.#closed.abort()
    await Promise.allSettled([this.#dialing])
    await Promise.all([...this.#connections].map((connection) => connection.close()))
  }

  async #dialInTurn(): Promise<void> {
    if (this.#failure !== null && performance.now() < this.#failure.until) throw this.#failure.error
    if ([...this.#connections].filter(({ isRetired }) => !isRetired).length >= MAX_CONNECTIONS)
      throw new NotSentError(`all streams of ${MAX_CONNECTIONS} connections are in use`)
    const { endpoints } = this.#settings
    const reasons: string[] = []
    while (reasons.length < endpoints.length && !this.#closed.signal.aborted) {
      const endpoint = endpoints[this.#current] as Endpoint
      try {
        return await this.#add(endpoint)
      } catch (error) {
        reasons.push(`${endpoint.name} (${reasonOf(error)})`)
        this.#leave(endpoint)
      }
    }
    const error = new NotSentError(`cannot connect to ${reasons.join(', ')}`)
    this.#failure = { error, until: performance.now() + REDIAL_PAUSE_MS }
    throw error
  }

  async #add(endpoint: Endpoint): Promise<void> {
    const dialed = await dial(endpoint, this.#settings, this.#closed.signal)
    const connection: Http2Connection = new Http2Connection(endpoint, dialed, this.#settings, {
      failed: () => this.#leave(endpoint),
      closed: () => this.#connections.delete(connection),
    })
    this.#connections.add(connection)
    if (!connection.hasRoom) throw new Error('it accepts no calls')
  }

  /** A single endpoint gets a new connection too: behind a load balancer, that is another member. */
  #leave(endpoint: Endpoint): void {
    const { endpoints } = this.#settings
    if (endpoints[this.#current] === endpoint)
      this.#current = (this.#current + 1) % endpoints.length
    for (const connection of this.#connections)
      if (connection.endpoint === endpoint.name) connection.retire()
  }
}
