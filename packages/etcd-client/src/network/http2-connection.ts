/** An HTTP/2 connection to a member. */
import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import { Code } from '@coracle/etcd-protocol'
import { EtcdError } from '@coracle/etcd-protocol/errors'
import {
  type Connection,
  type Metadata,
  NotSentError,
  type PendingCall,
  type Stream,
} from '../call/carrier.ts'
import type { Method } from '../call/methods.ts'
import { type Dialed, reasonOf } from './dial.ts'
import type { Endpoint } from './endpoint.ts'
import { type Exchange, type ExchangeOwner, StreamExchange, UnaryExchange } from './exchange.ts'
import { Liveness } from './liveness.ts'
import type { NetworkSettings } from './options.ts'
import { splitWatchResponse } from './watch-fragments.ts'

interface Listener {
  /** Called when the client should fail over to another endpoint. */
  failed(): void
  closed(): void
}

/** Stays below the stream id limit: ids have 31 bits, and clients use only odd ids. */
const MAX_REQUESTS = 2 ** 29

export class Http2Connection implements Connection, ExchangeOwner {
  readonly endpoint: string
  /** Whether the connection is draining: it accepts no new calls and closes once idle. */
  isDraining = false
  readonly #authority: string
  readonly #session: ClientHttp2Session
  readonly #socket: Socket
  readonly #listener: Listener
  readonly #liveness: Liveness
  readonly #ticks: NodeJS.Timeout
  readonly #exchanges = new Set<Exchange>()
  readonly #unanswered = new Set<Exchange>()
  #requests = 0

  constructor(
    endpoint: Endpoint,
    { session, socket }: Dialed,
    settings: NetworkSettings,
    listener: Listener,
  ) {
    this.endpoint = endpoint.name
    this.#authority = endpoint.authority
    this.#session = session
    this.#socket = socket
    this.#listener = listener
    this.#liveness = new Liveness(settings)
    this.#ticks = setInterval(() => this.#tick(), this.#liveness.tickMs).unref()
    session.on('goaway', (_code, lastStreamId) => this.#goAway(lastStreamId))
    session.on('error', (error) => this.#lose(reasonOf(error)))
    socket.on('close', () => this.#lose('closed by peer'))
    socket.unref()
  }

  get hasCapacity(): boolean {
    const session = this.#session
    if (this.isDraining || session.closed || session.destroyed) return false
    return this.#exchanges.size < (session.remoteSettings.maxConcurrentStreams ?? Infinity)
  }

  call(method: Method, request: Uint8Array, metadata: Metadata): PendingCall {
    return this.#track(new UnaryExchange(this.#request(method, metadata), method, this, request))
  }

  open(method: Method, metadata: Metadata, mayFragment = false): Stream {
    const split = mayFragment ? splitWatchResponse : null
    return this.#track(new StreamExchange(this.#request(method, metadata), method, this, split))
  }

  abandon(): void {
    if (!this.isDraining) this.#listener.failed()
  }

  retire(): void {
    this.isDraining = true
    // Deferred, because destroying a session inside one of its callbacks is unsafe.
    if (this.#exchanges.size === 0) setImmediate(() => this.#destroy())
  }

  async close(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve))
    this.#lose('the client is closed')
  }

  responded(exchange: Exchange): void {
    this.#unanswered.delete(exchange)
    this.#liveness.responded()
  }

  finished(exchange: Exchange): void {
    this.#exchanges.delete(exchange)
    this.#unanswered.delete(exchange)
    if (this.#exchanges.size > 0) return
    this.#socket.unref()
    if (this.isDraining) this.retire()
  }

  #request({ route }: Method, metadata: Metadata): ClientHttp2Stream {
    if (this.#session.closed || this.#session.destroyed)
      throw new NotSentError(`${this.endpoint} is closing the connection`)
    return this.#session.request({
      ':method': 'POST',
      ':authority': this.#authority,
      ':path': route,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...metadata,
    })
  }

  #track<Tracked extends Exchange>(exchange: Tracked): Tracked {
    if (this.#exchanges.size === 0) this.#socket.ref()
    this.#exchanges.add(exchange)
    this.#unanswered.add(exchange)
    this.#requests += 1
    if (this.#requests >= MAX_REQUESTS) this.retire()
    return exchange
  }

  /** The member has not processed streams above `lastStreamId`, and never will (RFC 9113 §6.8). */
  #goAway(lastStreamId: number): void {
    this.retire()
    for (const exchange of this.#exchanges)
      if (exchange.id > lastStreamId)
        exchange.finish(new NotSentError(`${this.endpoint} is closing the connection`))
  }

  #tick(): void {
    if (this.#exchanges.size === 0 || this.#session.destroyed) return
    const step = this.#liveness.tick(this.#socket.bytesRead, this.#unanswered.size > 0)
    if (step === 'wait') return
    if (this.#session.closed) {
      // Node cannot send PINGs after GOAWAY, so force long-lived streams to reconnect.
      for (const exchange of this.#exchanges)
        if (exchange.isLongLived) exchange.finish(this.#lost('unresponsive after GOAWAY'))
    } else if (step === 'dead') this.#lose('keepalive PING timed out')
    // No callback is needed, because any received data proves liveness.
    else this.#session.ping(() => {})
  }

  #lose(reason: string): void {
    this.abandon()
    for (const exchange of this.#exchanges) exchange.finish(this.#lost(reason))
    this.#destroy()
  }

  #lost(reason: string): EtcdError {
    return new EtcdError(Code.UNAVAILABLE, `lost the connection to ${this.endpoint}: ${reason}`)
  }

  #destroy(): void {
    clearInterval(this.#ticks)
    this.#session.destroy()
    // Destroying only the session would wait for an unresponsive peer to close the socket.
    this.#socket.destroy()
    this.#listener.closed()
  }
}
