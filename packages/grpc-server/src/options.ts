/** Server options and limits. */
import type { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import type { TlsOptions, TLSSocket } from 'node:tls'
import { types } from 'node:util'
import { checkOptionNames } from '@coracle/raft-core/checks'
import { capDelay, copyOptions } from '@coracle/raft-core/internal'
import { copyTlsOptions, checkTlsOptionNames } from '@coracle/raft-core/internal/node'
import { checkFunction, checkStatus } from './grpc/arguments.ts'
import type { Handler } from './grpc/call.ts'
import type { Status } from './grpc/status.ts'
import type { HttpHandler } from './stream/http-exchange.ts'

const OPTIONS = [
  'services',
  'listen',
  'tls',
  'admit',
  'checkClient',
  'onRefused',
  'onHttp1',
  'onHttp2',
  'deadlineStatus',
  'ready',
  'limits',
] as const

export interface GrpcServerOptions {
  /** Method handlers, keyed by path: `/package.Service/Method`. */
  readonly services: Readonly<Record<string, Handler>>
  /**
   * Addresses to listen on, as `host:port`. Port 0 selects a free port. If `tls` is set, TLS is
   * required except on `http://` addresses. `http://` and `https://` may share a port, in which
   * case TLS is detected from the first byte.
   *
   * Use `unix://path` for a Unix domain socket, or `unixs://path` for one with TLS. The path must
   * not exist, and is removed on disposal. Default: no listeners (see `accept`).
   */
  readonly listen?: readonly string[]
  /**
   * Certificate, key and other TLS options; `requestCert` and `ca` authenticate clients by their
   * certificates. Default: no TLS.
   */
  readonly tls?: TlsOptions
  /**
   * Filters new connections before any data is read. Return false to close the connection. Default:
   * accept all.
   */
  readonly admit?: (socket: Socket) => boolean
  /**
   * Authorizes a TLS client after the handshake. Throw to reject the client. May be async. Default:
   * accept all.
   */
  readonly checkClient?: (socket: TLSSocket) => void
  /**
   * Called for every rejected TLS connection: the handshake failed, or `checkClient` threw.
   * `certificate` is the rejected client certificate, if the client presented one.
   */
  readonly onRefused?: (error: Error, socket: Socket, certificate?: X509Certificate) => void
  /**
   * Handles connections that do not start with the HTTP/2 preface. The socket is passed with no
   * data consumed, and the handler must attach its listeners synchronously. Disposal waits up to
   * `shutdownTimeoutMs` for the socket to close, then destroys it. Default: close such connections.
   */
  readonly onHttp1?: (socket: Socket) => void
  /**
   * Receives every HTTP/2 request whose content type is not gRPC. Together with `onHttp1`, one
   * handler can serve both versions if it uses only the members of `HttpRequest` and
   * `HttpResponse`. Default: such requests are rejected with status 415, as in grpc-go.
   */
  readonly onHttp2?: HttpHandler
  /**
   * The status sent when a call's deadline expires. Configurable because some clients retry only on
   * certain codes. Default: DEADLINE_EXCEEDED.
   */
  readonly deadlineStatus?: Status
  /**
   * Until this promise resolves, the server does not complete the HTTP/2 handshake, so gRPC clients
   * use their other servers. A client that sends a request without waiting for the handshake is
   * served. A connection is closed after waiting for 21 s, or if it is the oldest of more than 1,000.
   * If the promise rejects, the server closes. Default: the server is ready immediately.
   */
  readonly ready?: Promise<unknown>
  readonly limits?: Partial<GrpcLimits>
}

export interface GrpcLimits {
  /** Maximum request message size in bytes. Default 4 MiB. */
  readonly maxMessageBytes: number
  /** Maximum concurrent streams per connection (SETTINGS_MAX_CONCURRENT_STREAMS). Default 1000. */
  readonly maxConcurrentStreams: number
  /**
   * Per-stream flow-control window in bytes. The connection window is four times this size. Default
   * 256 KiB.
   */
  readonly windowBytes: number
  /** Maximum request header list size in bytes, as defined by RFC 9113, 6.5.2. Default 64 KiB. */
  readonly maxHeaderListBytes: number
  /**
   * Maximum bytes buffered per connection for incomplete messages and paused calls. Default 64 MiB.
   */
  readonly maxBufferedBytes: number
  /** Per-call send queue size in bytes at which `write` signals backpressure. Default 64 KiB. */
  readonly maxQueuedBytes: number
  /**
   * Per-connection high-water mark for unsent bytes. Sending pauses at this limit. Default 256 KiB.
   */
  readonly maxSocketBytes: number
  /** Maximum concurrent connections per listener. Default: unlimited. */
  readonly maxConnections: number
  /** Timeout for a new connection's first bytes and for the TLS handshake. Default 10 s. */
  readonly handshakeTimeoutMs: number
  /** Time without incoming data after which the server sends a keepalive ping. Default 2 hours. */
  readonly keepaliveIntervalMs: number
  /** Time to wait for data after a keepalive ping before closing the connection. Default 20 s. */
  readonly keepaliveTimeoutMs: number
  /**
   * Minimum interval between client pings. Clients that ping more often are disconnected. 0
   * disables the check. Default 5 minutes.
   */
  readonly keepaliveMinTimeMs: number
  /** Minimum interval between client pings on TLS connections. Default: `keepaliveMinTimeMs`. */
  readonly secureKeepaliveMinTimeMs: number
  /**
   * Idle timeout after which a connection with no calls is closed gracefully. Default 0 (disabled).
   */
  readonly maxIdleMs: number
  /**
   * Maximum stream resets per second per connection, including server resets caused by client
   * errors. Cancelling a stream whose response began at least a second ago does not count. Default
   * 1000.
   */
  readonly maxResetsPerSecond: number
  /** Grace period for in-flight calls to finish during shutdown. Default 5 s. */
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

/** Valid ranges. Limits not listed here accept any positive integer. */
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

/**
 * Validates options at startup rather than on the first connection. Throws a TypeError naming the
 * invalid option.
 */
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
  // An async function never returns false, so every connection would be admitted.
  if (types.isAsyncFunction(options.admit)) throw new TypeError('admit must not be async')
  if (options.ready !== undefined && !types.isPromise(options.ready))
    throw new TypeError('ready must be a promise')
  if (options.deadlineStatus !== undefined) checkStatus('deadlineStatus', options.deadlineStatus)
  checkOptionNames('grpcServer', options, OPTIONS)
  checkOptionNames('limits', options.limits ?? {}, Object.keys(DEFAULTS))
  // A server without addresses does not use `tls`, and often shares it with another server.
  if (options.tls && options.listen?.length) checkTlsOptionNames('tls', options.tls)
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

/**
 * Also copies inherited options. If they were dropped, a server might not request client
 * certificates.
 */
export function copyServerOptions(options: GrpcServerOptions): GrpcServerOptions {
  return {
    ...copyOptions(options, OPTIONS),
    ...(options.tls && { tls: copyTlsOptions(options.tls) }),
  }
}
