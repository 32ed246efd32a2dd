/** The network transport. Uses one endpoint address at a time and fails over to the next. */
import { AbortScope } from '../call/abort.ts'
import { detached } from '../call/async-context.ts'
import { type Carrier, type Connection, NotSentError } from '../call/carrier.ts'
import { after, systemEnvironment } from '../call/environment.ts'
import { Addresses } from './addresses.ts'
import { dial, reasonOf, type Route } from './dial.ts'
import type { Endpoint } from './endpoint.ts'
import { Http2Connection } from './http2-connection.ts'
import { Lookups } from './lookups.ts'
import type { NetworkSettings } from './options.ts'

/**
 * Maximum connection pool size. Proxies limit streams per connection (128 in nginx), so extra
 * connections prevent watches from starving other calls.
 */
const MAX_CONNECTIONS = 128
/** How long calls fail with the cached error after all endpoints have failed. */
const REDIAL_PAUSE_MS = 20
/**
 * How long a handshake may take before the next address is dialed too, as in Happy Eyeballs
 * (RFC 8305). A starting member accepts connections but does not complete the handshake.
 */
const DIAL_DELAY_MS = 250

interface DialTarget {
  /** The endpoint's position in the list. */
  readonly index: number
  readonly endpoint: Endpoint
  readonly addresses: Addresses
  /** The remote IP address, set once connected. */
  address?: string | undefined
}

interface Attempt {
  readonly target: DialTarget
  /** Resolves when the TCP connection is established, or the attempt has failed. */
  readonly reached: Promise<unknown>
  /** Resolves with null if the target has become the current endpoint, or with the failure. */
  readonly result: Promise<{ readonly message: string; readonly error: unknown } | null>
}

export class NetworkTransport implements Carrier {
  readonly #settings: NetworkSettings
  /** All open connections, including draining connections. */
  readonly #connections = new Set<Http2Connection>()
  readonly #closed = new AbortController()
  #current = 0
  readonly #lookups = new Lookups()
  /** The current endpoint's resolved addresses. */
  #addresses = new Addresses(this.#lookups)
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
    const { endpoints, allowStartingMember } = this.#settings
    // Aborted by the first completed handshake, which closes the other connections.
    using race = new AbortScope(this.#closed.signal)
    const results: Attempt['result'][] = []
    const remainders: Promise<void>[] = []
    // Starting members are accepted only in a second pass, so that a ready member is preferred.
    const secondPass = allowStartingMember ? endpoints.length : 0
    // If some of the current endpoint's addresses are skipped as failed, revisit the endpoint at
    // the end.
    let turns = endpoints.length + secondPass + (this.#addresses.hasFailures ? 1 : 0)
    while (turns > 0 && !race.signal.aborted) {
      const index = this.#current
      const endpoint = endpoints[index] as Endpoint
      const isSecondPass = turns <= secondPass
      const start = (addresses: Addresses): Attempt => {
        const attempt = this.#attempt({ index, endpoint, addresses }, race, isSecondPass)
        results.push(attempt.result)
        return attempt
      }
      const attempt = start(this.#addresses)
      await waitUpTo(DIAL_DELAY_MS, attempt.result)
      if (race.signal.aborted) break
      this.#advance(attempt.target)
      if (this.#addresses.hasFailures) continue
      turns -= 1
      remainders.push(dialRemainingAddresses(attempt, start, race.signal))
    }
    await Promise.all(remainders)
    const failures = await Promise.all(results)
    if (!failures.every((failure) => failure !== null)) return
    const reasons = new Set(failures.map(({ message }) => message))
    const errors = failures.flatMap(({ error }) => (error as AggregateError).errors ?? [error])
    const error = new NotSentError(`cannot connect to ${[...reasons].join(', ')}`, errors)
    this.#failure = { error, until: performance.now() + REDIAL_PAUSE_MS }
    throw error
  }

  #attempt(target: DialTarget, race: AbortController, allowStartingMember: boolean): Attempt {
    let onReached: () => void
    const reached = new Promise<void>((resolve) => (onReached = resolve))
    const route: Route = {
      lookup: target.addresses.lookup,
      reached(address) {
        target.address = address
        onReached()
      },
    }
    const result = this.#open(target, route, race, allowStartingMember)
    return { target, reached: Promise.race([reached, result]), result }
  }

  async #open(
    target: DialTarget,
    route: Route,
    race: AbortController,
    allowStartingMember: boolean,
  ): Attempt['result'] {
    const { index, endpoint, addresses } = target
    try {
      const settings = { ...this.#settings, allowStartingMember }
      const dialed = await dial(endpoint, route, settings, race.signal)
      const connection: Http2Connection = new Http2Connection(endpoint, dialed, this.#settings, {
        failed: () => this.#failOver(target),
        closed: () => this.#connections.delete(connection),
      })
      this.#connections.add(connection)
      if (!connection.hasCapacity) throw new Error('the server is not accepting streams')
    } catch (error) {
      if (!race.signal.aborted) this.#failOver(target)
      return { message: `${formatTarget(target)} (${reasonOf(error)})`, error }
    }
    race.abort()
    this.#current = index
    this.#addresses = addresses
    return null
  }

  /**
   * Reconnects even if there is only one address, because a load balancer may pick another member.
   */
  #failOver(target: DialTarget): void {
    this.#advance(target)
    for (const connection of this.#connections)
      if (connection.endpoint === target.endpoint.name) connection.retire()
  }

  /** Selects the next address or endpoint, unless the client has already left the target. */
  #advance({ addresses, address }: DialTarget): void {
    if (addresses !== this.#addresses) return
    const rest = addresses.without(address)
    if (rest === null) this.#current = (this.#current + 1) % this.#settings.endpoints.length
    this.#addresses = rest ?? new Addresses(this.#lookups)
  }
}

/**
 * A slow DNS lookup or TCP handshake must not delay the next endpoint, so the client can leave an
 * endpoint before it knows which addresses remain. This dials them once they are known.
 */
async function dialRemainingAddresses(
  { target, reached, result }: Attempt,
  start: (addresses: Addresses) => Attempt,
  signal: AbortSignal,
): Promise<void> {
  await reached
  const rest = target.addresses.without(target.address)
  if (rest === null) return
  await waitUpTo(DIAL_DELAY_MS, result)
  if (!signal.aborted) await dialRemainingAddresses(start(rest), start, signal)
}

function waitUpTo(delayMs: number, work: Promise<unknown>): Promise<unknown> {
  let cancel: (() => void) | undefined
  const delay = new Promise<void>(
    (resolve) => (cancel = after(systemEnvironment, delayMs, resolve)),
  )
  return Promise.race([work, delay]).finally(cancel)
}

/** Appends the IP address unless the endpoint name already contains it. */
function formatTarget({ endpoint: { name }, address }: DialTarget): string {
  return address === undefined || name.includes(address) ? name : `${name} at ${address}`
}
