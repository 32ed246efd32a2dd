/** Manages inbound peer connections and dispatches their messages. */
import type { NodeId } from '@coracle/raft-core'
import { decodeMessage } from '@coracle/raft-core/codec'
import type {
  CallerHandlers,
  InboundObservers,
  WireInbound,
} from '@coracle/raft-core/internal/node'
import type { Connection } from './connection.ts'
import { ProtocolError } from './frame.ts'
import type { Hello, Purpose } from './handshake.ts'
import { Listener } from './listener.ts'
import type { Resolved, TlsMaterial } from './options.ts'
import { receiveSnapshot } from './snapshot-receiver.ts'

export class Inbound implements WireInbound<TlsMaterial> {
  readonly #options: Resolved
  readonly #onChange: InboundObservers['onChange']
  readonly #onGreeting: InboundObservers['onGreeting']
  readonly #listener: Listener
  /**
   * Each peer's current inbound connection, by purpose. A new connection closes the previous
   * connection, whose remaining data would arrive out of order.
   */
  readonly #connections = new Map<string, Connection>()

  constructor(options: Resolved, observers: InboundObservers) {
    this.#options = options
    this.#onChange = observers.onChange
    this.#onGreeting = observers.onGreeting
    this.#listener = new Listener(options, observers, (hello, connection, handlers) =>
      this.#accepted(hello, connection, handlers),
    )
  }

  listen(): Promise<void> {
    return this.#listener.listen()
  }

  address(): string {
    return this.#listener.address()
  }

  setSecureContext(tls: TlsMaterial): void {
    this.#listener.setSecureContext(tls)
  }

  isHeard(peer: NodeId): boolean {
    return (
      this.#connections.has(toKey('messages', peer)) || this.#connections.has(toKey('bulk', peer))
    )
  }

  close(why: Error): Promise<void> {
    return this.#listener.close(why)
  }

  /** Handles an inbound connection after its handshake completes. */
  #accepted(
    { from: peer, purpose, incarnation }: Hello,
    connection: Connection,
    handlers: CallerHandlers,
  ): void {
    if (purpose === 'messages' && incarnation !== undefined) this.#onGreeting(peer, incarnation)
    const key = toKey(purpose, peer)
    this.#connections.get(key)?.destroy(new Error('replaced by a newer connection of the peer'))
    this.#connections.set(key, connection)
    connection.onClosed(() => {
      if (this.#connections.get(key) !== connection) return
      this.#connections.delete(key)
      this.#onChange(peer)
    })
    this.#onChange(peer)
    if (purpose !== 'snapshot') return this.#receiveMessages(peer, connection, handlers)
    const maxBufferBytes = this.#options.maxSnapshotBufferBytes
    receiveSnapshot(connection, { from: peer, to: this.#options.id, handlers, maxBufferBytes })
  }

  #receiveMessages(from: NodeId, connection: Connection, handlers: CallerHandlers): void {
    const ends = { from, to: this.#options.id }
    connection.onPayload((payload) => {
      const message = decodeMessage(payload, ends)
      // Ignore unknown message types from newer versions.
      if (message === null) return
      if (message.type === 'install-snapshot')
        throw new ProtocolError('install-snapshot is not allowed on a connection for messages')
      handlers.onMessage(message)
    })
  }
}

function toKey(purpose: Purpose, peer: NodeId): string {
  return `${purpose}\n${peer}`
}
