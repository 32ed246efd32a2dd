/**
 * The gRPC transport of a node: one outbound stream to each peer for sending, and one inbound
 * stream from each for receiving.
 */
import {
  type Closable,
  type InstallSnapshot,
  type Message,
  type NodeId,
  type OpenSnapshot,
  type Peer,
  RaftError,
  type TransportHandlers,
} from '@coracle/raft-core'
import { checkMethods, checkObject } from '@coracle/raft-core/checks'
import { CodecError, decodeMessage } from '@coracle/raft-core/codec'
import type { NetworkTransport } from '@coracle/raft-core/transport'
import { status } from '@grpc/grpc-js'
import { unseal } from './frame.ts'
import { Link } from './link.ts'
import { createSecureContext } from 'node:tls'
import { Listener, type MessagesCall, type SnapshotCall } from './listener.ts'
import {
  type GrpcTransportOptions,
  type Resolved,
  resolveOptions,
  type TlsMaterial,
} from './options.ts'
import type { Bytes } from './service.ts'
import { receiveSnapshot } from './snapshot-receiver.ts'
import { sendSnapshot } from './snapshot-sender.ts'

export type GrpcTransport = NetworkTransport<TlsMaterial>

/**
 * Creates a transport, which listens after `start`. Throws a TypeError or RangeError for an invalid
 * option.
 */
export function grpcTransport(options: GrpcTransportOptions): GrpcTransport & Closable {
  return new Grpc(resolveOptions(options))
}

const STOPPING = { code: status.UNAVAILABLE, details: 'the node is shutting down' }

class Grpc implements GrpcTransport {
  readonly #options: Resolved
  readonly #links = new Map<NodeId, Link>()
  /**
   * The newest inbound stream of each peer. An older one is closed, since its remaining messages
   * would arrive out of order.
   */
  readonly #inbound = new Map<NodeId, MessagesCall>()
  readonly #sending = new Set<NodeId>()
  readonly #receiving = new Set<SnapshotCall>()
  readonly #stopped = new AbortController()
  #handlers: TransportHandlers | null = null
  #listener: Listener | null = null
  #disposal: Promise<void> | null = null

  constructor(options: Resolved) {
    this.#options = options
  }

  async start(handlers: TransportHandlers): Promise<void> {
    this.#stopped.signal.throwIfAborted()
    if (this.#listener !== null) throw new TypeError('a transport can be started only once')
    checkMethods('handlers', handlers, ['onMessage', 'onSnapshot', 'onUnreachable'])
    const listener = new Listener(this.#options, {
      onMessages: (peer, call) => this.#receiveMessages(peer, call),
      onSnapshot: (peer, call) => this.#receiveSnapshot(peer, call),
    })
    this.#listener = listener
    this.#handlers = handlers
    await listener.listen()
    if (this.#stopped.signal.aborted) await listener.close()
    this.#stopped.signal.throwIfAborted()
    for (const link of this.#links.values()) link.reconnector.open()
  }

  address(): string {
    if (this.#listener === null) throw new TypeError('the transport is not started')
    return this.#listener.address()
  }

  renewTls(tls: TlsMaterial): void {
    if (this.#options.tls === null)
      throw new TypeError('cannot renew the certificate of a transport without TLS')
    checkObject('tls', tls)
    createSecureContext({ ...tls, ...tls.whenCalling })
    this.#listener?.setSecureContext(tls)
    this.#options.tls = tls
  }

  setPeers(peers: readonly Peer[]): void {
    if (this.#stopped.signal.aborted) return
    const wanted = new Map(peers.map(({ id, address }) => [id, address]))
    wanted.delete(this.#options.id)
    for (const [id, link] of this.#links) {
      if (wanted.get(id) === link.reconnector.address) continue
      link.close()
      this.#links.delete(id)
    }
    for (const [id, address] of wanted) if (!this.#links.has(id)) this.#link(id, address)
  }

  send(message: Message): void {
    this.#links.get(message.to)?.send(message)
  }

  async sendSnapshot(
    message: InstallSnapshot,
    open: OpenSnapshot,
    { signal }: { readonly signal: AbortSignal },
  ): Promise<void> {
    signal.throwIfAborted()
    await this.#sendSnapshot(message, open, AbortSignal.any([signal, this.#stopped.signal]))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  close(): Promise<void> {
    this.#disposal ??= this.#dispose()
    return this.#disposal
  }

  async #dispose(): Promise<void> {
    this.#stopped.abort(new RaftError('STOPPED', 'the transport was disposed'))
    for (const link of this.#links.values()) link.close()
    this.#links.clear()
    // End the streams explicitly, so that peers notice at once and not by their next keepalive
    // ping.
    for (const call of this.#inbound.values()) call.emit('error', STOPPING)
    this.#inbound.clear()
    for (const call of this.#receiving) call.emit('error', STOPPING)
    await this.#listener?.close()
  }

  #link(id: NodeId, address: string): void {
    const link = new Link(id, address, this.#options, {
      onLost: (peer) => this.#handlers?.onUnreachable(peer),
      onDown: (peer) => this.#handlers?.onDown?.(peer),
      isHeard: (peer) => this.#inbound.has(peer),
    })
    this.#links.set(id, link)
    if (this.#handlers !== null) link.reconnector.open()
  }

  async #sendSnapshot(
    message: InstallSnapshot,
    open: OpenSnapshot,
    signal: AbortSignal,
  ): Promise<void> {
    const { to: peer } = message
    const addresses = this.#links.get(peer)?.reconnector.addresses()
    signal.throwIfAborted()
    if (this.#handlers === null) throw new RaftError('UNAVAILABLE', 'the transport is not started')
    if (addresses === undefined) throw new RaftError('UNAVAILABLE', `node ${peer} is not a peer`)
    if (this.#sending.has(peer))
      throw new RaftError(
        'UNAVAILABLE',
        `a snapshot transfer to node ${peer} is already in progress`,
      )
    this.#sending.add(peer)
    try {
      await sendSnapshot(this.#options, { message, addresses, open, signal })
    } finally {
      this.#sending.delete(peer)
    }
  }

  /** A peer has opened a stream and completed the handshake. */
  #receiveMessages(from: NodeId, call: MessagesCall): void {
    const older = this.#inbound.get(from)
    this.#inbound.set(from, call)
    older?.emit('error', {
      code: status.ABORTED,
      details: 'replaced by a newer stream of the peer',
    })
    this.#links.get(from)?.reconnector.hurry()
    const ends = { from, to: this.#options.id }
    call.on('data', (frame: Bytes) => this.#receive(call, frame, ends))
    call.on('end', () => call.end())
    call.on('close', () => {
      if (this.#inbound.get(from) !== call) return
      this.#inbound.delete(from)
      this.#links.get(from)?.reconnector.hurry()
    })
  }

  #receive(call: MessagesCall, frame: Bytes, ends: { from: NodeId; to: NodeId }): void {
    if (this.#inbound.get(ends.from) !== call || this.#stopped.signal.aborted) return
    const message = decode(frame, ends)
    // Null: a message type of a later version, which this one may ignore.
    if (message === null) return
    if (!(message instanceof CodecError)) return this.#handlers?.onMessage(message)
    this.#inbound.delete(ends.from)
    this.#listener?.report(call.getPeer(), message.message)
    call.emit('error', { code: status.INVALID_ARGUMENT, details: message.message })
  }

  #receiveSnapshot(from: NodeId, call: SnapshotCall): void {
    if (this.#handlers === null) return
    this.#receiving.add(call)
    // Ending the stream tells the sender that the snapshot is stored; an error, that it is not.
    receiveSnapshot(call, { from, to: this.#options.id }, this.#handlers)
      .then(
        () => call.end(),
        (reason: unknown) => {
          const details = reason instanceof Error ? reason.message : String(reason)
          if (reason instanceof CodecError) this.#listener?.report(call.getPeer(), details)
          call.emit('error', { code: status.ABORTED, details })
        },
      )
      .finally(() => this.#receiving.delete(call))
  }
}

function decode(frame: Bytes, ends: { from: NodeId; to: NodeId }): Message | null | CodecError {
  try {
    const message = decodeMessage(unseal(frame), ends)
    if (message?.type !== 'install-snapshot') return message
    return new CodecError('install-snapshot is not allowed on a stream for messages')
  } catch (error) {
    if (error instanceof CodecError) return error
    throw error
  }
}
