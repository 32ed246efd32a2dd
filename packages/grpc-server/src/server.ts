/** A gRPC server: its listeners, protocol detection (HTTP/2 or HTTP/1.1) and graceful shutdown. */
import type { Socket } from 'node:net'
import { TLSSocket, type TlsOptions } from 'node:tls'
import { mergeTls } from '@coracle/raft-core/internal/node'
import { type ListenAddress, parseListenAddresses, boundAddress } from './listen-addresses.ts'
import { identityOf } from './identity.ts'
import { Deadlines } from './grpc/deadlines.ts'
import { routesOf } from './grpc/routes.ts'
import { Connection, type ConnectionContext } from './connection/connection.ts'
import { detectProtocol } from './http2/preface.ts'
import { type Listener, listen } from './listener.ts'
import {
  checkOptions,
  copyServerOptions,
  type GrpcServerOptions,
  resolveLimits,
} from './options.ts'
import { WaitingConnections } from './waiting-connections.ts'

export interface GrpcServer extends AsyncDisposable {
  /** The bound addresses: `host:port` with the actual port; Unix sockets as given. */
  readonly addresses: readonly string[]
  /**
   * Serves an externally accepted connection. The socket must be unread, and any TLS handshake must
   * be complete.
   */
  accept(socket: Socket): void
  /**
   * Replaces the certificates used for new connections. Options that are omitted or undefined keep
   * their values. Throws a TypeError if TLS is not enabled.
   */
  setSecureContext(tls: TlsOptions): void
}

/**
 * Starts a gRPC server. If any address cannot be bound, closes all listeners and rejects. Invalid
 * options cause a RangeError or TypeError.
 *
 * Closing or disposing the server is idempotent and shuts it down gracefully: it stops accepting
 * connections and calls, waits up to `shutdownTimeoutMs` for in-flight calls, then aborts them.
 */
export async function grpcServer(
  options: GrpcServerOptions,
): Promise<GrpcServer & { close(): Promise<void> }> {
  checkOptions(options)
  const server = new Server(options)
  try {
    await server.listen(options.listen ?? [])
  } catch (error) {
    await server.close()
    throw error
  }
  return server
}

/** Time allowed for flushing the statuses of aborted calls. */
const FINAL_STATUS_MS = 500

class Server implements GrpcServer {
  addresses: readonly string[] = []
  #options: GrpcServerOptions
  readonly #context: ConnectionContext
  readonly #secureContext: ConnectionContext
  readonly #listeners: Listener[] = []
  readonly #sockets = new Set<Socket>()
  readonly #connections = new Set<Connection>()
  readonly #timeoutCheck: NodeJS.Timeout
  /** Null once the server is ready. */
  #waiting: WaitingConnections | null = null
  #stopped: Promise<void> | null = null

  constructor(options: GrpcServerOptions) {
    const limits = resolveLimits(options.limits)
    this.#options = copyServerOptions(options)
    this.#context = {
      routes: routesOf(options.services),
      onHttp2: options.onHttp2,
      limits,
      deadlines: new Deadlines(options.deadlineStatus),
      isSecure: false,
    }
    const { secureKeepaliveMinTimeMs: keepaliveMinTimeMs } = limits
    const secureLimits = { ...limits, keepaliveMinTimeMs }
    this.#secureContext = { ...this.#context, limits: secureLimits, isSecure: true }
    const { keepaliveIntervalMs, keepaliveTimeoutMs, maxIdleMs } = limits
    const shortest = Math.min(keepaliveIntervalMs, keepaliveTimeoutMs, maxIdleMs || Infinity)
    // Poll often enough that timeouts fire at most 25% late.
    this.#timeoutCheck = setInterval(
      () => this.#checkTimeouts(),
      Math.max(5, Math.min(10_000, shortest / 4)),
    )
    this.#timeoutCheck.unref()
    if (options.ready !== undefined) this.#holdConnectionsUntil(options.ready)
  }

  #holdConnectionsUntil(ready: Promise<unknown>): void {
    const waiting = new WaitingConnections((socket, received) => this.#serve(socket, received))
    this.#waiting = waiting
    const release = (): void => {
      this.#waiting = null
      waiting.serveAll()
    }
    ready.then(release, () => this.close())
  }

  async listen(addresses: readonly string[]): Promise<void> {
    const parsed = parseListenAddresses(addresses, { hasTls: this.#options.tls !== undefined })
    const ports = new Map<ListenAddress, number | null>()
    for (const address of new Set(parsed)) {
      const listener = await listen(address, {
        tls: this.#options.tls,
        admit: this.#options.admit,
        checkClient: this.#options.checkClient,
        onRefused: this.#options.onRefused,
        limits: this.#context.limits,
        onSocket: (socket) => this.#track(socket),
        onConnection: (socket) => this.accept(socket),
      })
      this.#listeners.push(listener)
      // `ready` may have rejected in the meantime, and `close` did not know this listener.
      if (this.#stopped !== null) await listener.close()
      ports.set(address, listener.port)
    }
    this.addresses = parsed.map((address, at) =>
      boundAddress(addresses[at] as string, ports.get(address) ?? null),
    )
  }

  accept(socket: Socket): void {
    if (typeof socket?.write !== 'function') throw new TypeError('accept requires a socket')
    this.#track(socket)
    if (this.#stopped !== null) {
      socket.destroy()
      return
    }
    detectProtocol(socket, this.#context.limits.handshakeTimeoutMs, {
      http2: (rest) => {
        if (this.#waiting === null) this.#serve(socket, rest)
        else if (this.#stopped === null) this.#waiting.add(socket, rest)
        else socket.destroy()
      },
      other: () => {
        if (this.#options.onHttp1 === undefined) socket.destroy()
        else this.#options.onHttp1(socket)
      },
    })
  }

  setSecureContext(renewal: TlsOptions): void {
    if (this.#options.tls === undefined)
      throw new TypeError('cannot change certificates: the server has no TLS')
    const tls = mergeTls(this.#options.tls, renewal)
    for (const listener of this.#listeners) listener.setSecureContext(tls)
    this.#options = { ...this.#options, tls }
  }

  #track(socket: Socket): void {
    if (this.#sockets.has(socket)) return
    this.#sockets.add(socket)
    // Prevent an unhandled `error` event. Cleanup happens on `close`.
    socket.on('error', () => {})
    socket.once('close', () => this.#sockets.delete(socket))
  }

  #serve(socket: Socket, rest: Uint8Array): void {
    const connection = new Connection(
      socket,
      socket instanceof TLSSocket ? this.#secureContext : this.#context,
      () => identityOf(socket),
      () => this.#connections.delete(connection),
    )
    this.#connections.add(connection)
    if (this.#stopped !== null) connection.goAway()
    if (rest.length > 0) connection.read(rest)
  }

  #checkTimeouts(): void {
    const now = performance.now()
    for (const connection of this.#connections) connection.checkTimeouts(now)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  close(): Promise<void> {
    return (this.#stopped ??= this.#stop())
  }

  async #stop(): Promise<void> {
    const closed = this.#listeners.map((listener) => listener.close())
    this.#waiting?.closeAll()
    for (const connection of this.#connections) connection.goAway()
    const terminate = setTimeout(() => this.#terminate(), this.#context.limits.shutdownTimeoutMs)
    await Promise.all([...closed, ...[...this.#sockets].map(closing)])
    clearTimeout(terminate)
    clearInterval(this.#timeoutCheck)
    this.#context.deadlines.stop()
  }

  #terminate(): void {
    for (const connection of this.#connections) connection.terminate()
    // Destroy non-HTTP/2 sockets now. Give the rest a short time to receive their final statuses.
    for (const socket of this.#sockets) if (!socket.writableEnded) socket.destroy()
    setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy()
    }, FINAL_STATUS_MS)
  }
}

function closing(socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    if (socket.closed) resolve()
    else socket.once('close', () => resolve())
  })
}
