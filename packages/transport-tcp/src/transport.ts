/**
 * The TCP transport of a node: one outbound connection to each peer for sending, and one inbound
 * connection from each for receiving.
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
import { decodeMessage } from '@coracle/raft-core/codec'
import type { NetworkTransport } from '@coracle/raft-core/transport'
import { createSecureContext } from 'node:tls'
import type { Connection } from './connection.ts'
import { dial } from './dial.ts'
import { ProtocolError } from './frame.ts'
import type { Purpose } from './handshake.ts'
import { Link } from './link.ts'
import { Listener } from './listener.ts'
import {
  type Resolved,
  resolveOptions,
  type TcpTransportOptions,
  type TlsMaterial,
} from './options.ts'
import { receiveSnapshot } from './snapshot-receiver.ts'
import { sendSnapshot } from './snapshot-sender.ts'

export type TcpTransport = NetworkTransport<TlsMaterial>

/**
 * Creates a transport, which listens after `start`. Throws a TypeError or RangeError for an invalid
 * option.
 */
export function tcpTransport(options: TcpTransportOptions): TcpTransport & Closable {
  return new Tcp(resolveOptions(options))
}

class Tcp implements TcpTransport {
  readonly #options: Resolved
  readonly #links = new Map<NodeId, Link>()
  /**
   * The newest inbound connection of each peer, by purpose. An older one is closed, since its
   * remaining data would arrive out of order.
   */
  readonly #inbound = new Map<string, Connection>()
  readonly #sending = new Set<NodeId>()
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
    const listener = new Listener(this.#options, (peer, purpose, connection) =>
      this.#accepted(peer, purpose, connection),
    )
    this.#listener = listener
    this.#handlers = handlers
    await listener.listen()
    if (this.#stopped.signal.aborted) await listener.close(this.#stopped.signal.reason)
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
      link.close(new Error('the address of the peer changed, or the peer was removed'))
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
    const why = new RaftError('STOPPED', 'the transport was disposed')
    this.#stopped.abort(why)
    for (const link of this.#links.values()) link.close(why)
    this.#links.clear()
    await this.#listener?.close(why)
  }

  #link(id: NodeId, address: string): void {
    const link = new Link(id, address, this.#options, {
      onLost: (peer) => this.#handlers?.onUnreachable(peer),
      onDown: (peer) => this.#handlers?.onDown?.(peer),
      isHeard: (peer) => this.#inbound.has(inboundKey('messages', peer)),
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
      const connection = await this.#dialForSnapshot(peer, addresses, signal)
      const close = (): void => connection.destroy(signal.reason)
      signal.addEventListener('abort', close)
      if (signal.aborted) close()
      await sendSnapshot(connection, message, open).finally(() =>
        signal.removeEventListener('abort', close),
      )
    } finally {
      this.#sending.delete(peer)
    }
  }

  async #dialForSnapshot(
    peer: NodeId,
    addresses: readonly string[],
    signal: AbortSignal,
  ): Promise<Connection> {
    let cause: unknown = null
    for (const address of addresses) {
      try {
        return await dial(this.#options, { peer, address, purpose: 'snapshot' }, signal)
      } catch (error) {
        signal.throwIfAborted()
        cause = error
      }
    }
    const where = addresses.join(',')
    throw new RaftError('UNAVAILABLE', `cannot connect to node ${peer} at ${where}`, { cause })
  }

  /** A peer has connected and completed the handshake. */
  #accepted(peer: NodeId, purpose: Purpose, connection: Connection): void {
    const key = inboundKey(purpose, peer)
    this.#inbound.get(key)?.destroy(new Error('replaced by a newer connection of the peer'))
    this.#inbound.set(key, connection)
    connection.onClosed(() => {
      if (this.#inbound.get(key) !== connection) return
      this.#inbound.delete(key)
      this.#links.get(peer)?.reconnector.hurry()
    })
    this.#links.get(peer)?.reconnector.hurry()
    if (this.#handlers === null) return
    if (purpose === 'messages') return this.#receiveMessages(peer, connection, this.#handlers)
    const maxBufferBytes = this.#options.maxSnapshotBufferBytes
    const handlers = this.#handlers
    receiveSnapshot(connection, { from: peer, to: this.#options.id, handlers, maxBufferBytes })
  }

  #receiveMessages(from: NodeId, connection: Connection, handlers: TransportHandlers): void {
    const ends = { from, to: this.#options.id }
    connection.onPayload((payload) => {
      const message = decodeMessage(payload, ends)
      // A message type of a later version, which this one may ignore.
      if (message === null) return
      if (message.type === 'install-snapshot')
        throw new ProtocolError('install-snapshot is not allowed on a connection for messages')
      handlers.onMessage(message)
    })
  }
}

function inboundKey(purpose: Purpose, peer: NodeId): string {
  return `${purpose}\n${peer}`
}
