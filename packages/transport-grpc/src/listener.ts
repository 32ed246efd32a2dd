/** Accepts gRPC calls from cluster members. */
import type { NodeId } from '@coracle/raft-core'
import { formatPlace } from '@coracle/raft-core/transport'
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
export interface Calls {
  offersBulk(): boolean
  onMessages(peer: NodeId, call: MessagesCall): void
  onSnapshot(peer: NodeId, call: SnapshotCall): void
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
      this.#accept(call, (peer) => this.#calls.onMessages(peer, call))
    const snapshot: handleBidiStreamingCall<Bytes, Bytes> = (call) =>
      this.#accept(call, (peer) => this.#calls.onSnapshot(peer, call))
    this.#server.addService(SERVICE, { Messages: messages, Snapshot: snapshot })
  }

  /** Resolves once all endpoints are listening. If any fails, closes the others and rejects. */
  async listen(): Promise<void> {
    for (const place of this.#options.listen) {
      try {
        this.#shared.push(await openSharedPort(this.#server, place, this.#options))
      } catch (cause) {
        await this.close()
        const why = cause instanceof Error ? cause.message : String(cause)
        throw new Error(`cannot listen on ${formatPlace(place)}: ${why}`, { cause })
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

  /** Traces a rejected connection. */
  report(remote: string, why: string): void {
    this.#options.trace({ type: 'connection-refused', remote, why })
  }

  #accept(call: MessagesCall | SnapshotCall, handle: (peer: NodeId) => void): void {
    const peer = this.#handshake(call)
    if (peer instanceof Error)
      call.emit('error', { code: status.FAILED_PRECONDITION, details: peer.message })
    else handle(peer)
  }

  #handshake(call: MessagesCall | SnapshotCall): NodeId | Error {
    const { cluster, id } = this.#options
    const peer = readHello(call.metadata, cluster, id)
    if (peer instanceof Error) {
      this.report(call.getPeer(), peer.message)
      return peer
    }
    for (const shared of this.#shared) shared.markIdentified(parseRemoteEnd(call))
    const offers = { bulk: this.#calls.offersBulk() }
    call.sendMetadata(welcomeMetadata(cluster, id, agreedVersion(call.metadata), offers))
    const keepaliveMs = readBulkKeepaliveMs(call.metadata)
    if (keepaliveMs !== null) sendKeepalives(call, keepaliveMs)
    return peer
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
