/** Serves gRPC and HTTP/1 on one port by inspecting the first bytes of each connection. */
import {
  applyPartialChains,
  ConnectionLimit,
  formatAddress,
  type Place,
} from '@coracle/raft-core/transport'
import type { Server } from '@grpc/grpc-js'
import { createServer, type Server as Listener, type Socket } from 'node:net'
import {
  createServer as createSecureServer,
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
  const listener = tls === null ? createServer() : secureListener(tls, options, detectProtocol)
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
  { handshakeTimeoutMs, trace }: Resolved,
  detectProtocol: (socket: Socket) => void,
): Listener {
  const report = (socket: Socket, why: string): void => {
    const remote = formatAddress(socket.remoteAddress ?? 'unknown', socket.remotePort ?? 0)
    trace({ type: 'connection-refused', remote, why })
    socket.destroy()
  }
  const listener = createSecureServer({
    requestCert: true,
    rejectUnauthorized: true,
    handshakeTimeout: handshakeTimeoutMs,
    ...tls,
    ALPNProtocols: ['h2', 'http/1.1'],
  })
  applyPartialChains(listener, tls)
  // Read `remoteAddress` early so that Node caches it. It is otherwise unavailable after the socket
  // closes.
  listener.on('keylog', (_line, socket) => socket.remoteAddress)
  listener.on('tlsClientError', (error, socket) =>
    report(socket, `TLS failed: ${tls.explain?.(error, socket) ?? error.message}`),
  )
  return listener.on('secureConnection', (socket: TLSSocket) => {
    socket.on('error', () => {})
    if (tls.checkCaller === undefined) return detectProtocol(socket)
    tls.checkCaller(socket).then(
      () => detectProtocol(socket),
      (error: Error) => report(socket, error.message),
    )
  })
}
