/**
 * The outbound connection to one peer: reconnects, and drops messages when its send queue is full.
 */
import type { Message, NodeId } from '@coracle/raft-core'
import { encodeMessageParts } from '@coracle/raft-core/codec'
import { type PeerReports, Reconnector } from '@coracle/raft-core/transport'
import { type Connection, HangUp } from './connection.ts'
import { dial } from './dial.ts'
import { FRAME_HEADER_BYTES, seal } from './frame.ts'
import type { Resolved } from './options.ts'

export class Link {
  readonly reconnector: Reconnector
  readonly #options: Resolved
  readonly #closed = new AbortController()
  #connection: Connection | null = null

  constructor(peer: NodeId, address: string, options: Resolved, reports: PeerReports) {
    this.#options = options
    const call = (each: string): void => this.#call(peer, each)
    this.reconnector = new Reconnector({ peer, address, options, call, ...reports })
  }

  send(message: Message): void {
    const { maxQueuedBytes } = this.#options
    const connection = this.#connection
    if (connection === null || connection.queuedBytes >= maxQueuedBytes)
      return this.reconnector.lost()
    const frame = this.#encode(message)
    if (frame === null) return
    const { queuedBytes } = connection
    if (queuedBytes > 0 && queuedBytes + countBytes(frame) > maxQueuedBytes)
      return this.reconnector.lost()
    connection.write(...frame)
  }

  close(why: Error): void {
    this.reconnector.close()
    this.#closed.abort(why)
    this.#connection?.destroy(why)
  }

  #encode(message: Message): readonly Uint8Array[] | null {
    try {
      const frame = encodeMessageParts(message, { reserveBytes: FRAME_HEADER_BYTES })
      const length = countBytes(frame) - FRAME_HEADER_BYTES
      const { maxMessageBytes } = this.#options
      const [head, ...rest] = frame
      if (length <= maxMessageBytes) return [seal(head as Uint8Array, rest), ...rest]
      this.reconnector.refused(
        `a message of ${length} bytes exceeds the limit of ${maxMessageBytes}`,
      )
    } catch (error) {
      this.reconnector.refused(String(error))
    }
    return null
  }

  #call(peer: NodeId, address: string): void {
    dial(this.#options, { peer, address, purpose: 'messages' }, this.#closed.signal).then(
      (connection) => this.#connected(connection),
      (error: unknown) =>
        error instanceof HangUp ? this.reconnector.hungUp(error) : this.reconnector.failed(error),
    )
  }

  #connected(connection: Connection): void {
    if (this.#closed.signal.aborted) return connection.destroy(this.#closed.signal.reason)
    this.#connection = connection
    this.reconnector.connected()
    connection.onClosed((why) => {
      this.#connection = null
      this.reconnector.ended(why.message)
    })
  }
}

function countBytes(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, part) => sum + part.byteLength, 0)
}
