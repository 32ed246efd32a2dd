/** A node's transport on an in-memory network. */
import {
  type Environment,
  type InstallSnapshot,
  type Message,
  type NodeId,
  type OpenSnapshot,
  type Peer,
  RaftError,
  type Transport,
  type TransportHandlers,
} from '@coracle/raft-core'
import { AbortScope, nextTurn, onAbort, unlessAborted } from '@coracle/raft-core/internal'
import { checkMethods } from '@coracle/raft-core/checks'
import type { Faults } from './faults.ts'
import { readUntilAborted } from './snapshot.ts'

/** A snapshot transfer in progress. */
export interface Stream {
  readonly from: NodeId
  readonly to: NodeId
  readonly broken: AbortController
}

/** The internal network interface used by transports. */
export interface NetworkAccess {
  readonly environment: Environment
  readonly maxQueuedMessages: number
  readonly faults: Faults
  join(id: NodeId, member: MemoryTransport): void
  leave(id: NodeId, member: MemoryTransport): void
  /** Sends a message. Returns false if it is lost in a way that the sender can detect. */
  carry(message: Message): boolean
  openStream(from: NodeId, to: NodeId): { receiver: MemoryTransport; stream: Stream }
  closeStream(stream: Stream): void
}

export class MemoryTransport implements Transport {
  readonly #id: NodeId
  readonly #network: NetworkAccess
  readonly #peers = new Set<NodeId>()
  readonly #lost = new Set<NodeId>()
  readonly #streaming = new Map<NodeId, AbortController>()
  #handlers: TransportHandlers | null = null
  #started = false
  #disposed = false
  #inbox: Message[] = []

  constructor(id: NodeId, network: NetworkAccess) {
    this.#id = id
    this.#network = network
  }

  async start(handlers: TransportHandlers): Promise<void> {
    if (this.#disposed) throw new RaftError('STOPPED', 'the transport was disposed')
    if (this.#started) throw new TypeError('a transport can be started only once')
    checkMethods('handlers', handlers, ['onMessage', 'onSnapshot', 'onUnreachable'])
    this.#network.join(this.#id, this)
    this.#started = true
    this.#handlers = handlers
  }

  setPeers(peers: readonly Peer[]): void {
    this.#peers.clear()
    for (const { id } of peers) if (id !== this.#id) this.#peers.add(id)
  }

  send(message: Message): void {
    if (this.#handlers === null || !this.#peers.has(message.to)) return
    if (!this.#network.carry(message)) this.#reportLost(message.to)
  }

  async sendSnapshot(
    message: InstallSnapshot,
    open: OpenSnapshot,
    { signal }: { readonly signal: AbortSignal },
  ): Promise<void> {
    let source: AsyncIterator<Uint8Array> | null = null
    try {
      signal.throwIfAborted()
      await this.#stream(message, signal, (line) => async (held) => {
        if (source !== null) throw new TypeError('a snapshot can be opened only once')
        const { offset, chunks } = await unlessAborted(open(held), line)
        source = chunks[Symbol.asyncIterator]()
        return { offset, chunks: readUntilAborted(source, line) }
      })
    } finally {
      // Close the source without waiting, so that a hung source cannot delay the connection error.
      ;(source as AsyncIterator<Uint8Array> | null)?.return?.().catch(() => {})
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  close(): Promise<void> {
    this.#disposed = true
    this.#handlers = null
    this.#inbox = []
    this.#network.leave(this.#id, this)
    return Promise.resolve()
  }

  /** Queues a message for the next event-loop iteration. Returns false if the queue is full. */
  receive(message: Message): boolean {
    if (this.#inbox.length >= this.#network.maxQueuedMessages) return false
    if (this.#inbox.push(message) === 1) this.#network.environment.schedule(this.#deliver)
    return true
  }

  /** Reports a peer as down once its queued messages are delivered. */
  reportDown(peer: NodeId): void {
    if (this.#peers.has(peer))
      this.#network.environment.schedule(() => this.#handlers?.onDown?.(peer))
  }

  /**
   * Delivers the queued messages. Messages that arrive during delivery wait for the next iteration.
   */
  readonly #deliver = (): void => {
    const messages = this.#inbox
    this.#inbox = []
    const { faults } = this.#network
    for (const message of messages) {
      if (faults.active && faults.isCut(message.from, message.to)) continue
      this.#handlers?.onMessage(message)
    }
  }

  /** Reports message loss asynchronously, at most once per event-loop iteration. */
  #reportLost(peer: NodeId): void {
    if (this.#lost.has(peer)) return
    this.#lost.add(peer)
    this.#network.environment.schedule(() => {
      this.#lost.delete(peer)
      this.#handlers?.onUnreachable(peer)
    })
  }

  async #stream(
    message: InstallSnapshot,
    signal: AbortSignal,
    openOn: (line: AbortSignal) => OpenSnapshot,
  ): Promise<void> {
    const { to } = message
    if (this.#handlers === null) throw new RaftError('STOPPED', 'the transport is not running')
    if (!this.#peers.has(to)) throw new RaftError('UNAVAILABLE', `node ${to} is not a peer`)
    if (this.#streaming.has(to))
      throw new RaftError('UNAVAILABLE', `a snapshot transfer to node ${to} is already in progress`)
    const altered = this.#network.faults.applyRules(message)
    if (altered?.type !== 'install-snapshot')
      throw new RaftError(
        'UNAVAILABLE',
        `the snapshot transfer to node ${to} was dropped by an interceptor`,
      )
    const { receiver, stream } = this.#network.openStream(this.#id, to)
    this.#streaming.set(to, stream.broken)
    const release = (): void => this.#release(to, stream.broken)
    // Release synchronously on abort, so that the caller can start a new transfer immediately.
    const stopListening = onAbort(signal, release)
    const line = new AbortScope(signal, stream.broken.signal).signal
    try {
      await unlessAborted(nextTurn(this.#network.environment), line)
      await unlessAborted(receiver.#receiveSnapshot(altered, openOn(line)), line)
    } finally {
      stopListening()
      release()
      this.#network.closeStream(stream)
      // Abort the stream, so that a receiver that is still reading fails instead of hanging.
      stream.broken.abort(new RaftError('UNAVAILABLE', 'the snapshot transfer has ended'))
    }
  }

  #release(to: NodeId, stream: AbortController): void {
    if (this.#streaming.get(to) === stream) this.#streaming.delete(to)
  }

  async #receiveSnapshot(message: InstallSnapshot, open: OpenSnapshot): Promise<void> {
    if (this.#handlers === null)
      throw new RaftError('UNAVAILABLE', `node ${this.#id} is not running`)
    await this.#handlers.onSnapshot(message, open)
  }
}
