/** Accepts gRPC calls from cluster members. */
import type { NodeId } from '@coracle/raft-core'
import {
  type Caller,
  type CallerHandlers,
  checkCallerIdentity,
  formatPlace,
  handshakeError,
  type InboundObservers,
  listenError,
} from '@coracle/raft-core/internal/node'
import {
  type handleBidiStreamingCall,
  Server,
  type ServerDuplexStream,
  status,
} from '@grpc/grpc-js'
import type { SecureContextOptions } from 'node:tls'
import { sharedOptions } from './dial.ts'
import { agreedVersion, readBulkKeepaliveMs, readHello, welcomeMetadata } from './handshake.ts'
import { sendKeepalives } from './keepalive.ts'
import type { Resolved } from './options.ts'
import { type Bytes, SERVICE } from './service.ts'
import { openSharedPort, type SharedPort } from './shared-port.ts'

export type MessagesCall = ServerDuplexStream<Bytes, Bytes>
export type SnapshotCall = ServerDuplexStream<Bytes, Bytes>

/** Handlers for calls that pass the handshake. */
export interface Calls extends Pick<InboundObservers, 'admit' | 'offersBulk'> {
  onMessages(peer: NodeId, call: MessagesCall, handlers: CallerHandlers): void
  onSnapshot(peer: NodeId, call: SnapshotCall, handlers: CallerHandlers): void
}

/** How long peers have to close their connections during graceful shutdown. */
const GRACE_MS = 250

export class Listener {
  readonly #options: Resolved
  readonly #calls: Calls
  readonly #server: Server
  readonly #shared: SharedPort[] = []

  constructor(options: Resolved, calls: Calls) {
    this.#options = options
    this.#calls = calls
    this.#server = new Server(sharedOptions(options))
    const messages: handleBidiStreamingCall<Bytes, Bytes> = (call) =>
      this.#accept(call, (peer, handlers) => this.#calls.onMessages(peer, call, handlers))
    const snapshot: handleBidiStreamingCall<Bytes, Bytes> = (call) =>
      this.#accept(call, (peer, handlers) => this.#calls.onSnapshot(peer, call, handlers))
    this.#server.addService(SERVICE, { Messages: messages, Snapshot: snapshot })
  }

  /** Resolves once all endpoints are listening. If any fails, closes the others and rejects. */
  async listen(): Promise<void> {
    for (const place of this.#options.listen) {
      try {
        this.#shared.push(await openSharedPort(this.#server, place, this.#options))
      } catch (cause) {
        await this.close()
        throw listenError(place, cause as Error)
      }
    }
  }

  /** Returns the bound addresses as a comma-separated list, including any system-assigned ports. */
  address(): string {
    return this.#shared.map(({ place }) => formatPlace(place)).join(',')
  }

  /** Replaces the certificate used for new connections. */
  setSecureContext(tls: SecureContextOptions): void {
    for (const shared of this.#shared) shared.setSecureContext(tls)
  }

  /**
   * Shuts down gracefully: stops accepting connections, waits up to `GRACE_MS`, then closes any
   * that remain.
   */
  async close(): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    for (const shared of this.#shared) shared.stop()
    const closed = new Promise<void>((resolve) => this.#server.tryShutdown(() => resolve()))
    const forced = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, GRACE_MS)
    })
    await Promise.race([closed, forced])
    clearTimeout(timer)
    this.#server.forceShutdown()
    for (const shared of this.#shared) shared.close()
  }

  /** Reports a peer that has sent invalid data, for example because its release is too old. */
  report(remote: string, why: string): void {
    this.#options.trace({ type: 'connection-refused', remote, why })
    this.#options.warnings?.rejectedCaller(remote, handshakeError(why))
  }

  #accept(
    call: MessagesCall | SnapshotCall,
    handle: (peer: NodeId, handlers: CallerHandlers) => void,
  ): void {
    const { cluster, id } = this.#options
    const remote = call.getPeer()
    const reject = ({ message }: Error): void => {
      this.#options.trace({ type: 'connection-refused', remote, why: message })
      call.emit('error', { code: status.FAILED_PRECONDITION, details: message })
    }
    const peer = readHello(call.metadata, cluster, id, this.#options.incarnation)
    if (peer instanceof Error) return reject(peer)
    const handlers = this.#calls.admit({ id: peer, remote, checkHost: this.#hostCheck(call) })
    if (handlers instanceof Error) return reject(handlers)
    for (const shared of this.#shared) shared.markIdentified(parseRemoteEnd(call))
    const offers = { bulk: this.#calls.offersBulk(), maxBatchBytes: this.#options.maxMessageBytes }
    call.sendMetadata(welcomeMetadata(cluster, id, agreedVersion(call.metadata), offers))
    const keepaliveMs = readBulkKeepaliveMs(call.metadata)
    if (keepaliveMs !== null) sendKeepalives(call, keepaliveMs)
    handle(peer, handlers)
  }

  #hostCheck(call: MessagesCall | SnapshotCall): Caller['checkHost'] {
    const { transportSecurityType, sslPeerCertificate: leaf } = call.getAuthContext()
    if (transportSecurityType === undefined) return null
    const tls = this.#options.tls ?? {}
    // grpc-js omits the issuers, which `checkServerIdentity` receives on outbound connections.
    const certificate = this.#shared
      .flatMap((shared) => shared.certificates())
      .find(({ fingerprint256 }) => fingerprint256 === leaf?.fingerprint256)
    return (host) =>
      certificate ? checkCallerIdentity(tls, host, certificate) : new Error('no certificate')
  }
}

/** grpc-js formats the peer as `address:port`, without brackets around IPv6 addresses. */
function parseRemoteEnd(
  call: MessagesCall | SnapshotCall,
): Parameters<SharedPort['markIdentified']>[0] {
  const peer = call.getPeer()
  const at = peer.lastIndexOf(':')
  return { remoteAddress: peer.slice(0, at), remotePort: Number(peer.slice(at + 1)) }
}
