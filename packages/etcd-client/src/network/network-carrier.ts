/** Chooses the endpoint and its address: one at a time, and the next when it fails. */
import { detached } from '../call/async-context.ts'
import { type Carrier, type Connection, NotSentError } from '../call/carrier.ts'
import { Addresses } from './addresses.ts'
import { dial, reasonOf, type Route } from './dial.ts'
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

/** Where a connection goes. */
interface Place {
  readonly endpoint: Endpoint
  readonly addresses: Addresses
  /** Once one has accepted the connection. */
  address?: string | undefined
}

export class NetworkCarrier implements Carrier {
  readonly #settings: NetworkSettings
  /** Also those that only finish their calls. */
  readonly #connections = new Set<Http2Connection>()
  readonly #closed = new AbortController()
  #current = 0
  /** Of the current endpoint. */
  #addresses = new Addresses()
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
    return (this.#dialing ??= detached(() => this.#dialInTurn()).finally(() => {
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
    // A round that begins among the addresses of an endpoint ends with those that it has left out.
    let turns = endpoints.length + (this.#addresses.hasFailures ? 1 : 0)
    while (turns > 0 && !this.#closed.signal.aborted) {
      const place: Place = {
        endpoint: endpoints[this.#current] as Endpoint,
        addresses: this.#addresses,
      }
      try {
        return await this.#add(place)
      } catch (error) {
        reasons.push(`${formatPlace(place)} (${reasonOf(error)})`)
        this.#leave(place)
        if (this.#addresses !== place.addresses) turns -= 1
      }
    }
    const error = new NotSentError(`cannot connect to ${[...new Set(reasons)].join(', ')}`)
    this.#failure = { error, until: performance.now() + REDIAL_PAUSE_MS }
    throw error
  }

  async #add(place: Place): Promise<void> {
    const { endpoint, addresses } = place
    const route: Route = {
      lookup: addresses.lookup,
      reached: (address) => (place.address = address),
    }
    const dialed = await dial(endpoint, route, this.#settings, this.#closed.signal)
    const connection: Http2Connection = new Http2Connection(endpoint, dialed, this.#settings, {
      failed: () => this.#leave(place),
      closed: () => this.#connections.delete(connection),
    })
    this.#connections.add(connection)
    if (!connection.hasRoom) throw new Error('it accepts no calls')
  }

  /** A single address gets a new connection too: behind a load balancer, that is another member. */
  #leave({ endpoint, addresses, address }: Place): void {
    if (addresses === this.#addresses && !addresses.leave(address)) {
      this.#current = (this.#current + 1) % this.#settings.endpoints.length
      this.#addresses = new Addresses()
    }
    for (const connection of this.#connections)
      if (connection.endpoint === endpoint.name) connection.retire()
  }
}

/** Names the address only where the endpoint does not. */
function formatPlace({ endpoint: { name }, address }: Place): string {
  return address === undefined || name.includes(address) ? name : `${name} at ${address}`
}
