/** Accepts TCP and Unix socket connections, with optional TLS. */
import { createServer, type Server, type Socket } from 'node:net'
import {
  createServer as createSecureServer,
  type TlsOptions,
  type Server as TlsServer,
  type TLSSocket,
} from 'node:tls'
import { omitUndefined } from '@coracle/raft-core/checks'
import { applyPartialChains, withoutResumption } from '@coracle/raft-core/internal/node'
import type { ListenAddress } from './listen-addresses.ts'
import { detectTls } from './http2/preface.ts'
import type { GrpcLimits, GrpcServerOptions } from './options.ts'
import { trackClientCertificates } from './client-certificates.ts'

export interface Listener {
  /** The bound port; null for a Unix socket. */
  readonly port: number | null
  /** Changes the certificates for new connections. */
  setSecureContext(tls: TlsOptions): void
  /** Stops accepting connections. Resolves when the last one has closed. */
  close(): Promise<void>
}

export interface ListenOptions {
  readonly tls: TlsOptions | undefined
  readonly limits: GrpcLimits
  readonly admit: ((socket: Socket) => boolean) | undefined
  readonly checkClient: ((socket: TLSSocket) => unknown) | undefined
  readonly onRefused: GrpcServerOptions['onRefused']
  /** Called when a connection is ready, after the TLS handshake if there is one. */
  readonly onConnection: (socket: Socket) => void
  /** Receives every raw socket as soon as it is accepted. */
  readonly onSocket: (socket: Socket) => void
}

/**
 * TCP keepalive, as in Go's servers: it stops proxies and NATs from dropping idle connections, and
 * detects dead clients.
 */
const TCP_KEEPALIVE_MS = 30_000

/** Rejects if it cannot listen on the address. */
export async function listen(address: ListenAddress, options: ListenOptions): Promise<Listener> {
  const { limits, admit, onConnection, onSocket } = options
  const secure = address.isSecure ? secureServer(options) : null
  const server = createServer({
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: TCP_KEEPALIVE_MS,
  })
  server.maxConnections = limits.maxConnections
  const startHandshake = (socket: Socket): void => {
    secure?.emit('connection', socket)
  }
  server.on('connection', (socket) => {
    onSocket(socket)
    if (admit?.(socket) === false) socket.destroy()
    else if (!address.isSecure) onConnection(socket)
    else if (!address.isPlain) startHandshake(socket)
    else detectTls(socket, limits.handshakeTimeoutMs, { tls: startHandshake, plain: onConnection })
  })
  const port = await bind(server, address.target)
  return {
    port,
    setSecureContext(changed) {
      if (secure === null) return
      secure.setSecureContext(restrictResumption(changed, options))
      applyPartialChains(secure, changed)
    },
    close: () => new Promise((resolve) => server.close(() => resolve())),
  }
}

/**
 * Runs TLS handshakes on sockets emitted to it as `connection` events; it does not listen itself.
 */
function secureServer(options: ListenOptions): TlsServer {
  const { limits, checkClient, onConnection, onRefused } = options
  const server = createSecureServer({
    minVersion: 'TLSv1.2',
    ...omitUndefined(restrictResumption(options.tls ?? {}, options)),
    ALPNProtocols: ['h2', 'http/1.1'],
    handshakeTimeout: limits.handshakeTimeoutMs,
  })
  applyPartialChains(server, options.tls ?? {})
  const certificateOf = trackClientCertificates(server)
  const refuse = (error: Error, socket: Socket): void => {
    onRefused?.(error, socket, certificateOf(socket))
    socket.destroy()
  }
  // A failed handshake only affects its own client.
  server.on('tlsClientError', refuse)
  return server.on('secureConnection', (socket) => {
    if (!checkClient) return onConnection(socket)
    // Prevent an unhandled `error` event. The socket closes automatically.
    socket.on('error', () => {})
    new Promise((resolve) => resolve(checkClient(socket))).then(
      () => socket.destroyed || onConnection(socket),
      (error: unknown) => refuse(error instanceof Error ? error : new Error(String(error)), socket),
    )
  })
}

/** A listener that requests client certificates must verify them on every connection. */
function restrictResumption(context: TlsOptions, { tls }: ListenOptions): TlsOptions {
  return tls?.requestCert ? withoutResumption(context) : context
}

/** Resolves with the bound port; null for a Unix socket. */
function bind(server: Server, target: ListenAddress['target']): Promise<number | null> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    // `exclusive` prevents node:cluster workers from sharing the port.
    server.listen({ ...target, exclusive: true }, () => {
      server.off('error', reject)
      // Keep listening after accept errors, such as running out of file descriptors.
      server.on('error', () => {})
      const bound = server.address()
      resolve(bound === null || typeof bound === 'string' ? null : bound.port)
    })
  })
}
