import { checkObject, checkOptional, checkOptionNames } from '@coracle/raft-core/checks'
import { guardHttpHandler, NETWORK_OPTIONS } from '@coracle/raft-core/internal/node'
import {
  type NetworkTransportOptions,
  type ResolvedNetworkOptions,
  resolveNetworkOptions,
  type TransportEvent,
} from '@coracle/raft-core/transport'
import type { Socket } from 'node:net'
import type { PeerCertificate, SecureContextOptions, TLSSocket } from 'node:tls'

/**
 * A node's certificate, key and trusted CAs. By default peers must present a certificate too
 * (mutual TLS).
 */
export interface TlsMaterial extends SecureContextOptions {
  /** Request a certificate from connecting peers. Only `false` disables this. */
  readonly requestCert?: boolean
  /**
   * Rejects peers whose certificate is not signed by `ca`, on both inbound and outbound
   * connections. Defaults to true, regardless of NODE_TLS_REJECT_UNAUTHORIZED.
   */
  readonly rejectUnauthorized?: boolean
  /** The name expected in a peer's certificate. Defaults to the host in the peer's address. */
  readonly servername?: string
  /** Replaces Node's host name check, for outbound connections and for `verifyCallerHost`. */
  readonly checkServerIdentity?: (host: string, certificate: PeerCertificate) => Error | undefined
  /**
   * Requires the certificate of an inbound connection to be valid for the address of the node that
   * the caller claims to be. Defaults to true, unless `whenCalling` has its own certificate or
   * `rejectUnauthorized` is false.
   */
  readonly verifyCallerHost?: boolean
  /**
   * Authorizes an inbound connection after the TLS handshake. The connection is closed unless the
   * function returns or resolves to true. The message of a thrown error is traced as the reason.
   * Default: no additional check.
   */
  readonly checkCaller?: (socket: TLSSocket) => boolean | Promise<boolean>
  /** Formats a TLS handshake error for logging. Defaults to Node's error message. */
  readonly explain?: (error: Error, caller: TLSSocket) => string
  /**
   * Overrides for outbound connections, such as a client certificate. Without its own certificate,
   * a caller may also match its `servername` and `checkServerIdentity`. Default: none.
   */
  readonly whenCalling?: SecureContextOptions &
    Pick<TlsMaterial, 'rejectUnauthorized' | 'servername' | 'checkServerIdentity'>
}

/** Transport events for logging. A persistent failure is reported once, not on every attempt. */
export type GrpcEvent = TransportEvent

export interface GrpcTransportOptions extends NetworkTransportOptions<TlsMaterial> {
  /**
   * Handles HTTP/1 connections, so that HTTP and gRPC can share a port. The socket is passed with
   * no data consumed, and is closed when the transport closes. By default, HTTP/1 connections are
   * rejected.
   */
  readonly onHttp?: (socket: Socket) => void
  /**
   * The keepalive interval. An unresponsive connection is closed after about four intervals.
   * Default 1000.
   */
  readonly keepaliveMs?: number
}

export interface Resolved extends ResolvedNetworkOptions<TlsMaterial> {
  readonly onHttp: ((socket: Socket) => void) | null
  /** A unique id for this transport instance, which lets peers detect a restart. */
  readonly incarnation: string
}

/** Applies defaults. Throws a TypeError or RangeError that names the invalid option. */
export function resolveOptions(options: GrpcTransportOptions): Resolved {
  checkObject('options', options)
  const shared = resolveNetworkOptions(options)
  checkOptionNames('grpcTransport', options, [...NETWORK_OPTIONS, 'onHttp'])
  checkOptional(options, { onHttp: 'function' })
  const onHttp = options.onHttp ? guardHttpHandler(options.onHttp) : null
  return { ...shared, onHttp, incarnation: crypto.randomUUID() }
}
