/** The network transport. Uses one endpoint address at a time and fails over to the next. */
import { detached } from '../call/async-context.ts'
import { type Carrier, type Connection, NotSentError } from '../call/carrier.ts'
import { Addresses } from './addresses.ts'
import { dial, reasonOf, type Route } from './dial.ts'
import type { Endpoint } from './endpoint.ts'
import { Http2Connection } from './http2-connection.ts'
import type { NetworkSettings } from './options.ts'

/**
 * Maximum connection pool size. Proxies limit streams per connection (128 in nginx), so extra
 * connections prevent watches from starving other calls.
 */
const MAX_CONNECTIONS = 128
/** How long calls fail with the cached error after all endpoints have failed. */
const REDIAL_PAUSE_MS = 20

interface DialTarget {
  readonly endpoint: Endpoint
  readonly addresses: Addresses
  /** The remote IP address, set once connected. */
  address?: string | undefined
}

export class NetworkTransport implements Carrier {
  readonly #settings: NetworkSettings
  /** All open connections, including draining connections. */
  readonly #connections = new Set<Http2Connection>()
  readonly #closed = new AbortController()
  #current = 0
  /** The current endpoint's resolved addresses. */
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
    for (const connection of this.#connections) if (connection.hasCapacity) return connection
    return null
  }

  connect(): Promise<void> {
    return (this.#dialing ??= detached(() => this.#dialEndpoints()).finally(() => {
      this.#dialing = null
    }))
  }

  async close(): Promise<void> {
    this.#closed.abort()
    await Promise.allSettled([this.#dialing])
    await Promise.all([...this.#connections].map((connection) => connection.close()))
  }

  async #dialEndpoints(): Promise<void> {
    if (this.#failure !== null && performance.now() < this.#failure.until) throw this.#failure.error
    if ([...this.#connections].filter(({ isDraining }) => !isDraining).length >= MAX_CONNECTIONS)
      throw new NotSentError(`all streams of ${MAX_CONNECTIONS} connections are in use`)
    const { endpoints } = this.#settings
    const reasons: string[] = []
    // If some of the current endpoint's addresses are skipped as failed, revisit the endpoint at
    // the end.
    let turns = endpoints.length + (this.#addresses.hasFailures ? 1 : 0)
    while (turns > 0 && !this.#closed.signal.aborted) {
      const target: DialTarget = {
        endpoint: endpoints[this.#current] as Endpoint,
        addresses: this.#addresses,
      }
      try {
        return await this.#add(target)
      } catch (error) {
        reasons.push(`${formatTarget(target)} (${reasonOf(error)})`)
        this.#failOver(target)
        if (this.#addresses !== target.addresses) turns -= 1
      }
    }
    const error = new NotSentError(`cannot connect to ${[...new Set(reasons)].join(', ')}`)
    this.#failure = { error, until: performance.now() + REDIAL_PAUSE_MS }
    throw error
  }

  async #add(target: DialTarget): Promise<void> {
    const { endpoint, addresses } = target
    const route: Route = {
      lookup: addresses.lookup,
      reached: (address) => (target.address = address),
    }
    const dialed = await dial(endpoint, route, this.#settings, this.#closed.signal)
    const connection: Http2Connection = new Http2Connection(endpoint, dialed, this.#settings, {
      failed: () => this.#failOver(target),
      closed: () => this.#connections.delete(connection),
    })
    this.#connections.add(connection)
    if (!connection.hasCapacity) throw new Error('the server is not accepting streams')
  }

  /**
   * Reconnects even if there is only one address, because a load balancer may pick another member.
   */
  #failOver({ endpoint, addresses, address }: DialTarget): void {
    if (addresses === this.#addresses && !addresses.leave(address)) {
      this.#current = (this.#current + 1) % this.#settings.endpoints.length
      this.#addresses = new Addresses()
    }
    for (const connection of this.#connections)
      if (connection.endpoint === endpoint.name) connection.retire()
  }
}

/** Appends the IP address unless the endpoint name already contains it. */
function formatTarget({ endpoint: { name }, address }: DialTarget): string {
  return address === undefined || name.includes(address) ? name : `${name} at ${address}`
}
