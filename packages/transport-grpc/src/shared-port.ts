/** Serves gRPC and HTTP/1 on one port by inspecting the first bytes of each connection. */
import {
  applyPartialChains,
  authorizeCaller,
  explainTlsError,
  handshakeError,
  inboundTls,
  tlsFailure,
} from '@coracle/raft-core/internal/node'
import { ConnectionLimit, formatAddress, type Place } from '@coracle/raft-core/transport'
import type { Server } from '@grpc/grpc-js'
import { createServer, type Server as Listener, type Socket } from 'node:net'
import {
  createServer as createSecureServer,
  type PeerCertificate,
  type SecureContextOptions,
  Server as SecureListener,
  type TLSSocket,
} from 'node:tls'
import type { Resolved, TlsMaterial } from './options.ts'
import { createInjector } from './sessions.ts'

export interface SharedPort {
  /** The bound endpoint, including any system-assigned port. */
  readonly place: Place
  /**
   * Marks a connection's handshake as complete. No-op if the connection belongs to another port.
   */
  markIdentified(remote: RemoteEnd): void
  /** Returns the certificates of the open TLS connections, including their issuers. */
  certificates(): readonly PeerCertificate[]
  /** Replaces the certificate used for new connections. */
  setSecureContext(tls: SecureContextOptions): void
  /** Stops accepting connections. */
  stop(): void
  /** Closes the remaining connections. */
  close(): void
}

interface RemoteEnd {
  readonly remoteAddress: string
  readonly remotePort: number
}

/** The start of the HTTP/2 connection preface (RFC 9113, section 3.4). */
const PREFACE = 'PRI'

/** Starts listening on the endpoint. Rejects if it cannot be bound. */
export function openSharedPort(
  server: Server,
  { secure, ...place }: Resolved['listen'][number],
  options: Resolved,
): Promise<SharedPort> {
  const injector = createInjector(server, options.keepaliveMs)
  const { onHttp } = options
  const tls = secure ? options.tls : null
  const sockets = new Set<Socket>()
  const connectionLimit = new ConnectionLimit(options)
  const detectProtocol = (socket: Socket): void => {
    const deadline = setTimeout(() => socket.destroy(), options.handshakeTimeoutMs)
    socket.once('close', () => clearTimeout(deadline))
    socket.once('data', (chunk: Uint8Array) => {
      clearTimeout(deadline)
      socket.pause()
      socket.unshift(chunk)
      const opening = String.fromCharCode(...chunk.subarray(0, PREFACE.length))
      if (onHttp === null || PREFACE.startsWith(opening)) injector.injectConnection(socket)
      else onHttp(socket)
      process.nextTick(() => socket.resume())
    })
  }
  const certificates = new Set<PeerCertificate>()
  const onAuthorized = (socket: TLSSocket): void => {
    if (socket.destroyed) return
    const certificate = socket.getPeerCertificate(true)
    certificates.add(certificate)
    socket.once('close', () => certificates.delete(certificate))
    detectProtocol(socket)
  }
  const listener = tls === null ? createServer() : secureListener(tls, options, onAuthorized)
  listener.on('connection', (socket) => {
    sockets.add(socket)
    socket.on('error', () => {})
    socket.once('close', () => sockets.delete(socket))
    if (connectionLimit.admit(socket) && tls === null) detectProtocol(socket)
  })
  return new Promise((resolve, reject) => {
    listener.once('error', reject)
    // `exclusive` prevents node:cluster workers from sharing the port.
    listener.listen({ ...place, exclusive: true }, () => {
      listener.off('error', reject)
      // An error on one inbound connection must not affect the others.
      listener.on('error', () => {})
      resolve({
        place: boundPlace(place, listener),
        markIdentified: (remote) => connectionLimit.markIdentified(remote),
        certificates: () => [...certificates],
        setSecureContext(changed) {
          if (!(listener instanceof SecureListener)) return
          listener.setSecureContext(changed)
          applyPartialChains(listener, changed)
        },
        stop() {
          listener.close()
        },
        close() {
          for (const socket of sockets) socket.destroy()
        },
      })
    })
  })
}

function boundPlace(place: Place, listener: Listener): Place {
  const bound = listener.address()
  if ('path' in place || bound === null || typeof bound === 'string') return place
  return { host: place.host, port: bound.port }
}

function secureListener(
  tls: TlsMaterial,
  options: Resolved,
  onAuthorized: (socket: TLSSocket) => void,
): Listener {
  const report = (socket: Socket, why: string, cause: Error): void => {
    const remote = formatAddress(socket.remoteAddress ?? 'unknown', socket.remotePort ?? 0)
    options.trace({ type: 'connection-refused', remote, why })
    options.warnings?.rejectedCaller(remote, cause)
    socket.destroy()
  }
  const listener = createSecureServer({
    handshakeTimeout: options.handshakeTimeoutMs,
    ...inboundTls(tls),
    ALPNProtocols: ['h2', 'http/1.1'],
  })
  applyPartialChains(listener, tls)
  // Read `remoteAddress` early so that Node caches it. It is otherwise unavailable after the socket
  // closes.
  listener.on('keylog', (_line, socket) => socket.remoteAddress)
  listener.on('tlsClientError', (error, socket) =>
    report(
      socket,
      `TLS failed: ${explainTlsError(options.tls, error, socket)}`,
      tlsFailure(error, socket),
    ),
  )
  return listener.on('secureConnection', (socket: TLSSocket) => {
    socket.on('error', () => {})
    // Read `options.tls` for each connection, because `renewTls` replaces it.
    authorizeCaller(options.tls, socket).then(
      () => onAuthorized(socket),
      (error: Error) => report(socket, error.message, handshakeError(error.message)),
    )
  })
}
