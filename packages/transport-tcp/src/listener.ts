/** Accepts inbound connections from cluster members. */
import { CodecError } from '@coracle/raft-core/codec'
import {
  applyPartialChains,
  authorizeCaller,
  type Caller,
  type CallerHandlers,
  checkCallerIdentity,
  explainTlsError,
  formatPlace,
  handshakeError,
  type InboundObservers,
  inboundTls,
  listenError,
  tlsFailure,
} from '@coracle/raft-core/internal/node'
import { ConnectionLimit, formatAddress, type Place } from '@coracle/raft-core/transport'
import { createServer as createPlainServer, type Server, type Socket } from 'node:net'
import {
  createServer as createSecureServer,
  type SecureContextOptions,
  Server as SecureServer,
  TLSSocket,
} from 'node:tls'
import { Connection } from './connection.ts'
import { MAGIC, ProtocolError } from './frame.ts'
import {
  agreedVersion,
  decodeHello,
  encodeWelcome,
  findRejection,
  type Hello,
} from './handshake.ts'
import type { Resolved, TlsMaterial } from './options.ts'

/** Grace period for a rejected peer to read the error before the connection is closed. */
const REJECTION_GRACE_MS = 1_000

export type OnCall = (hello: Hello, connection: Connection, handlers: CallerHandlers) => void

/** A listen endpoint and its server. */
interface Endpoint {
  readonly place: Place
  readonly server: Server
}

export class Listener {
  readonly #options: Resolved
  readonly #onCall: OnCall
  readonly #observers: InboundObservers
  readonly #endpoints: readonly Endpoint[]
  readonly #connections = new Set<Connection>()
  readonly #sockets = new Set<Socket>()

  constructor(options: Resolved, observers: InboundObservers, onCall: OnCall) {
    this.#options = options
    this.#onCall = onCall
    this.#observers = observers
    this.#endpoints = options.listen.map(({ secure, ...place }) => {
      const server = this.#createServer(secure ? options.tls : null)
      return { place, server }
    })
  }

  /** Resolves once all endpoints are listening or closed. If any fails, closes the others and rejects. */
  async listen(): Promise<void> {
    try {
      for (const endpoint of this.#endpoints) await this.#bind(endpoint)
    } catch (error) {
      await this.close(new Error('another endpoint failed to listen'))
      throw error
    }
  }

  /** Returns the bound addresses as a comma-separated list, including any system-assigned ports. */
  address(): string {
    return this.#endpoints
      .map(({ server }) => {
        const bound = server.address()
        if (bound === null) throw new TypeError('the transport is not listening')
        if (typeof bound === 'string') return formatPlace({ path: bound })
        return formatAddress(bound.address, bound.port)
      })
      .join(',')
  }

  /** Replaces the certificate used for new connections. */
  setSecureContext(tls: SecureContextOptions): void {
    for (const { server } of this.#endpoints) {
      if (!(server instanceof SecureServer)) continue
      server.setSecureContext(tls)
      applyPartialChains(server, tls)
    }
  }

  async close(why: Error): Promise<void> {
    const closed = this.#endpoints.map(
      ({ server }) => new Promise<void>((resolve) => server.close(() => resolve())),
    )
    for (const connection of this.#connections) connection.destroy(why)
    for (const socket of this.#sockets) socket.destroy()
    await Promise.all(closed)
  }

  #createServer(tls: TlsMaterial | null): Server {
    const { handshakeTimeoutMs } = this.#options
    const server =
      tls === null
        ? createPlainServer()
        : createSecureServer({ handshakeTimeout: handshakeTimeoutMs, ...inboundTls(tls) })
    if (tls !== null) applyPartialChains(server, tls)
    const connectionLimit = new ConnectionLimit(this.#options)
    server.on('connection', (socket) => {
      this.#track(socket)
      if (connectionLimit.admit(socket) && tls === null)
        this.#detectProtocol(socket, connectionLimit)
    })
    server.on('secureConnection', (socket: TLSSocket) => this.#authorize(socket, connectionLimit))
    // Read `remoteAddress` early so that Node caches it. It is otherwise unavailable after the
    // socket closes.
    server.on('keylog', (_line: Uint8Array, socket: TLSSocket) => socket.remoteAddress)
    server.on('tlsClientError', (error: Error, socket: TLSSocket) => {
      const why = explainTlsError(this.#options.tls, error, socket)
      this.#report(formatRemoteEnd(socket), `TLS failed: ${why}`, tlsFailure(error, socket))
      socket.destroy()
    })
    return server
  }

  #bind({ server, place }: Endpoint): Promise<void> {
    return new Promise((resolve, reject) => {
      server.once('error', (cause) => reject(listenError(place, cause)))
      // If the server is closed first, Node abandons `listen`, and never calls its callback.
      server.once('close', resolve)
      // `exclusive` prevents node:cluster workers from sharing the port.
      server.listen({ ...place, exclusive: true }, () => {
        // Once the server is listening, errors such as file descriptor exhaustion affect only one
        // connection.
        server.on('error', (error) => this.#report('unknown', error.message))
        resolve()
      })
    })
  }

  /** Tracks a raw socket, so that it can be closed even before its TLS handshake completes. */
  #track(socket: Socket): void {
    this.#sockets.add(socket)
    socket.on('error', () => {})
    socket.on('close', () => this.#sockets.delete(socket))
  }

  #authorize(socket: TLSSocket, connectionLimit: ConnectionLimit): void {
    authorizeCaller(this.#options.tls, socket).then(
      () => this.#detectProtocol(socket, connectionLimit),
      (error: Error) => {
        this.#report(formatRemoteEnd(socket), error.message, handshakeError(error.message))
        socket.destroy()
      },
    )
  }

  /** Detects HTTP/1 by the first bytes, and passes such connections to `onHttp`. */
  #detectProtocol(socket: Socket, connectionLimit: ConnectionLimit): void {
    const { onHttp, handshakeTimeoutMs } = this.#options
    if (onHttp === null) return this.#accept(socket, connectionLimit)
    const deadline = setTimeout(() => {
      this.#report(formatRemoteEnd(socket), 'handshake timeout')
      socket.destroy()
    }, handshakeTimeoutMs)
    socket.once('close', () => clearTimeout(deadline))
    socket.once('data', (chunk: Uint8Array) => {
      clearTimeout(deadline)
      socket.pause()
      socket.unshift(chunk)
      if (looksLikeHttp(chunk)) onHttp(socket)
      else this.#accept(socket, connectionLimit)
      process.nextTick(() => socket.resume())
    })
  }

  #accept(socket: Socket, connectionLimit: ConnectionLimit): void {
    const connection = new Connection(socket, this.#options)
    const remote = formatRemoteEnd(socket)
    let replied = false
    this.#connections.add(connection)
    connection.onClosed((why) => {
      this.#connections.delete(connection)
      const violation = why instanceof ProtocolError || why instanceof CodecError
      if (violation) this.#report(remote, why.message, handshakeError(why.message))
      else if (!replied) this.#report(remote, why.message)
    })
    connection.onPayload((payload) => {
      const hello = decodeHello(payload)
      replied = true
      const caller = { id: hello.from, remote, checkHost: this.#hostCheck(socket) }
      if (this.#reply(connection, hello, caller)) connectionLimit.markIdentified(socket)
    })
  }

  #hostCheck(socket: Socket): Caller['checkHost'] {
    if (!(socket instanceof TLSSocket && socket.authorized)) return null
    const tls = this.#options.tls ?? {}
    const certificate = socket.getPeerCertificate(true)
    return (host) => checkCallerIdentity(tls, host, certificate)
  }

  /** Replies to the handshake. Returns whether the connection is accepted. */
  #reply(connection: Connection, hello: Hello, caller: Caller): boolean {
    const { id, cluster, maxMessageBytes } = this.#options
    const mismatch = findRejection(hello, cluster, id, this.#options.incarnation)
    const handlers = mismatch === null ? this.#observers.admit(caller) : new Error(mismatch)
    const refused = handlers instanceof Error ? handlers.message : null
    const version = agreedVersion(hello)
    const offersBulk = this.#observers.offersBulk()
    connection.write(MAGIC, encodeWelcome({ cluster, id, version, refused, offersBulk }))
    if (handlers instanceof Error) {
      this.#report(caller.remote, handlers.message)
      this.#closeAfterReply(connection, handlers.message)
      return false
    }
    connection.established(maxMessageBytes)
    this.#onCall(hello, connection, handlers)
    return true
  }

  /**
   * Waits for the peer to read the rejection and disconnect. Closing the socket first could discard
   * the reply.
   */
  #closeAfterReply(connection: Connection, why: string): void {
    connection.onPayload(() => {})
    const timer = setTimeout(() => connection.destroy(new Error(why)), REJECTION_GRACE_MS)
    connection.onClosed(() => clearTimeout(timer))
  }

  #report(remote: string, why: string, cause?: Error): void {
    this.#options.warnings?.rejectedCaller(remote, cause)
    this.#options.trace({ type: 'connection-refused', remote, why })
  }
}

/** Whether the data starts with an HTTP/1 method; neither the peer protocol nor HTTP/2 does. */
function looksLikeHttp(chunk: Uint8Array): boolean {
  const opening = String.fromCharCode(...chunk.subarray(0, 3))
  return /^[A-Z]/.test(opening) && chunk[0] !== MAGIC[0] && opening !== 'PRI'
}

function formatRemoteEnd(socket: Socket): string {
  return formatAddress(socket.remoteAddress ?? 'unknown', socket.remotePort ?? 0)
}
