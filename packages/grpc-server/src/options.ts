/** Options and limits of a server. */
import type { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import type { TlsOptions, TLSSocket } from 'node:tls'
import { types } from 'node:util'
import { capDelay } from '@coracle/raft-core'
import { checkFunction, checkStatus } from './grpc/arguments.ts'
import type { Handler } from './grpc/call.ts'
import type { Status } from './grpc/status.ts'
import type { HttpHandler } from './stream/http-exchange.ts'

export interface GrpcServerOptions {
  /** The handler of each method, by its path: `/package.Service/Method`. */
  readonly services: Readonly<Record<string, Handler>>
  /**
   * Listener addresses: `host:port`, port 0 for any free one. With `tls`, the listener requires
   * TLS, except at `http://host:port`. `http://` and `https://` may share one host and port: the
   * first byte of a connection tells whether it uses TLS. `unix://path` is a Unix domain socket,
   * `unixs://path` one with TLS; it must not exist yet, and is removed on disposal. Default: no
   * listener, see `accept`.
   */
  readonly listen?: readonly string[]
  /**
   * Certificate, key and other TLS options; `requestCert` and `ca` authenticate clients by their
   * certificates. Default: no TLS.
   */
  readonly tls?: TlsOptions
  /**
   * Called for every accepted connection before anything is read; false closes it. Default: all are
   * admitted.
   */
  readonly admit?: (socket: Socket) => boolean
  /**
   * Authorizes a TLS client after its handshake; throws to reject it. A promise that it returns is
   * awaited. Default: all are accepted.
   */
  readonly checkClient?: (socket: TLSSocket) => void
  /**
   * Called for every rejected TLS connection: the handshake failed, or `checkClient` threw.
   * `certificate` is the rejected client certificate, if the client presented one.
   */
  readonly onRefused?: (error: Error, socket: Socket, certificate?: X509Certificate) => void
  /**
   * Receives every connection that does not start with the HTTP/2 preface, with nothing read from
   * it. Default: such connections are closed. The handler must listen to the socket immediately;
   * disposal waits for the socket to close, and destroys it after `shutdownTimeoutMs`.
   */
  readonly onHttp1?: (socket: Socket) => void
  /**
   * Receives every HTTP/2 request whose content type is not gRPC. Together with `onHttp1`, one
   * handler can serve both versions if it uses only the members of `HttpRequest` and
   * `HttpResponse`. Default: such requests are rejected with status 415, as in grpc-go.
   */
  readonly onHttp2?: HttpHandler
  /**
   * The status of a call whose deadline has passed, if its client still listens. Some clients retry
   * on certain codes. Default: DEADLINE_EXCEEDED.
   */
  readonly deadlineStatus?: Status
  readonly limits?: Partial<GrpcLimits>
}

export interface GrpcLimits {
  /** The largest request message, in bytes. Default 4 MiB. */
  readonly maxMessageBytes: number
  /** Concurrent streams per connection (SETTINGS_MAX_CONCURRENT_STREAMS). Default 1000. */
  readonly maxConcurrentStreams: number
  /**
   * The flow-control window of a stream, in bytes. A connection has four times as much. Default 256
   * KiB.
   */
  readonly windowBytes: number
  /** The header list of one request, in bytes as defined by RFC 9113, 6.5.2. Default 64 KiB. */
  readonly maxHeaderListBytes: number
  /**
   * Receive buffer per connection, in bytes: incomplete messages, and messages of paused handlers.
   * Default 64 MiB.
   */
  readonly maxBufferedBytes: number
  /** Send queue of a call, in bytes, at which `write` signals backpressure. Default 64 KiB. */
  readonly maxQueuedBytes: number
  /** Unsent bytes of a connection at which the server stops sending messages. Default 256 KiB. */
  readonly maxSocketBytes: number
  /** Concurrent connections per listener. Default: no limit. */
  readonly maxConnections: number
  /** Time for a new connection to send its first bytes, and for the TLS handshake. Default 10 s. */
  readonly handshakeTimeoutMs: number
  /**
   * Keepalive: the server pings a connection that has received nothing for this long. Default 2
   * hours.
   */
  readonly keepaliveIntervalMs: number
  /**
   * Keepalive: the server closes the connection if nothing arrives for this long after its ping.
   * Default 20 s.
   */
  readonly keepaliveTimeoutMs: number
  /**
   * Minimum interval of client pings; a client that pings more often is disconnected. 0: no
   * minimum. Default 5 minutes.
   */
  readonly keepaliveMinTimeMs: number
  /** The same for TLS connections. Default: `keepaliveMinTimeMs`. */
  readonly secureKeepaliveMinTimeMs: number
  /**
   * Idle timeout: a connection without calls for this long is closed gracefully. 0: never. Default
   * 0.
   */
  readonly maxIdleMs: number
  /**
   * Rate limit per connection: streams per second that a client may reset, or make the server
   * reset. Default 1000.
   */
  readonly maxResetsPerSecond: number
  /** Graceful shutdown: time for running calls to finish after disposal starts. Default 5 s. */
  readonly shutdownTimeoutMs: number
}

const DEFAULTS: GrpcLimits = {
  maxMessageBytes: 4 << 20,
  maxConcurrentStreams: 1_000,
  windowBytes: 256 << 10,
  maxHeaderListBytes: 64 << 10,
  maxBufferedBytes: 64 << 20,
  maxQueuedBytes: 64 << 10,
  maxSocketBytes: 256 << 10,
  maxConnections: 0xffff_ffff,
  handshakeTimeoutMs: 10_000,
  keepaliveIntervalMs: 7_200_000,
  keepaliveTimeoutMs: 20_000,
  keepaliveMinTimeMs: 300_000,
  secureKeepaliveMinTimeMs: 300_000,
  maxIdleMs: 0,
  maxResetsPerSecond: 1_000,
  shutdownTimeoutMs: 5_000,
}

/** Valid ranges of the limits that are not simply integers from 1 on. */
const RANGES: Partial<Record<keyof GrpcLimits, readonly [least: number, most: number]>> = {
  maxMessageBytes: [0, 0x7fff_ffff],
  maxConcurrentStreams: [1, 0xffff_ffff],
  // Until the client has received our SETTINGS, it uses HTTP/2's default window.
  windowBytes: [65_535, 0x3fff_ffff],
  maxHeaderListBytes: [1_024, 1 << 20],
  keepaliveMinTimeMs: [0, Number.MAX_SAFE_INTEGER],
  secureKeepaliveMinTimeMs: [0, Number.MAX_SAFE_INTEGER],
  maxIdleMs: [0, Number.MAX_SAFE_INTEGER],
  shutdownTimeoutMs: [0, 0x7fff_ffff],
}

/** Throws a TypeError that names the option, which would otherwise fail at the first connection. */
export function checkOptions(options: GrpcServerOptions): void {
  if (!isObject(options?.services))
    throw new TypeError('services must be an object of handlers by path')
  if (!Array.isArray(options.listen ?? []))
    throw new TypeError("listen must be an array of addresses, such as ['127.0.0.1:50051']")
  for (const name of ['tls', 'limits', 'deadlineStatus'] as const)
    if (options[name] !== undefined && !isObject(options[name]))
      throw new TypeError(`${name} must be an object`)
  for (const name of ['admit', 'checkClient', 'onRefused', 'onHttp1', 'onHttp2'] as const)
    if (options[name] !== undefined && options[name] !== null) checkFunction(name, options[name])
  // Its promise is not false, so it would admit everybody.
  if (types.isAsyncFunction(options.admit)) throw new TypeError('admit must not be async')
  if (options.deadlineStatus !== undefined) checkStatus('deadlineStatus', options.deadlineStatus)
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Applies the defaults. Throws a RangeError that names the invalid limit. */
export function resolveLimits(limits: Partial<GrpcLimits> = {}): GrpcLimits {
  const { keepaliveMinTimeMs = DEFAULTS.keepaliveMinTimeMs } = limits
  const resolved: Record<string, number> = {
    ...DEFAULTS,
    secureKeepaliveMinTimeMs: keepaliveMinTimeMs,
  }
  for (const name of Object.keys(DEFAULTS) as (keyof GrpcLimits)[]) {
    const value = limits[name]
    if (value === undefined) continue
    const [least, most] = RANGES[name] ?? [1, Number.MAX_SAFE_INTEGER]
    if (!Number.isSafeInteger(value) || value < least || value > most)
      throw new RangeError(`${name} must be an integer in [${least}, ${most}]: ${value}`)
    resolved[name] = name === 'handshakeTimeoutMs' ? capDelay(value) : value
  }
  return resolved as unknown as GrpcLimits
}
