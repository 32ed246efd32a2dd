/**
 * Manages the outbound connections to one peer. Reconnects automatically, and drops messages when a
 * send queue is full.
 *
 * Bulk messages use a separate connection if the peer supports it, to avoid head-of-line blocking.
 * If either connection fails, both are closed and the loss is reported. This lets a leader detect
 * that only its heartbeats are getting through.
 */
import type { Message, NodeId } from '@coracle/raft-core'
import { encodeMessage } from '@coracle/raft-core/codec'
import { isBulkMessage } from '@coracle/raft-core/internal/node'
import { type PeerReports, Reconnector } from '@coracle/raft-core/transport'
import { isHangUp } from './dial.ts'
import { FRAME_HEADER_BYTES, encodeFrame } from './frame.ts'
import { offersBulk } from './handshake.ts'
import { MessageStream } from './message-stream.ts'
import type { Resolved } from './options.ts'

export class Link {
  readonly reconnector: Reconnector
  readonly #options: Resolved
  #control: MessageStream | null = null
  #bulk: MessageStream | null = null
  #isEstablished = false

  constructor(peer: NodeId, address: string, options: Resolved, reports: PeerReports) {
    this.#options = options
    const call = (each: string): void => this.#call(peer, each)
    this.reconnector = new Reconnector({ peer, address, options, call, ...reports })
  }

  get hasBulk(): boolean {
    return this.#bulk !== null
  }

  send(message: Message): void {
    const { maxQueuedBytes } = this.#options
    const stream = isBulkMessage(message) ? (this.#bulk ?? this.#control) : this.#control
    if (stream === null || !this.#isEstablished) return this.reconnector.lost()
    if (stream.queuedBytes >= maxQueuedBytes) return this.reconnector.lost()
    const frame = this.#encode(message)
    if (frame === null) return
    if (stream.queuedBytes > 0 && stream.queuedBytes + frame.byteLength > maxQueuedBytes)
      return this.reconnector.lost()
    stream.write(frame)
  }

  close(): void {
    this.reconnector.close()
    this.#disconnect()
  }

  #encode(message: Message): Uint8Array | null {
    try {
      const frame = encodeMessage(message, { reserveBytes: FRAME_HEADER_BYTES })
      const { maxMessageBytes } = this.#options
      if (frame.byteLength <= maxMessageBytes) return encodeFrame(frame)
      this.reconnector.refused(
        `a message of ${frame.byteLength} bytes exceeds the limit of ${maxMessageBytes}`,
      )
    } catch (error) {
      this.reconnector.refused(String(error))
    }
    return null
  }

  #call(peer: NodeId, address: string): void {
    const onEnded = (why: string, cause?: Error): void => this.#ended(address, why, cause)
    const parts = { peer, address, onEnded }
    const onEstablished = (): void => {
      this.#isEstablished = true
      this.reconnector.connected()
    }
    this.#control = new MessageStream(this.#options, {
      ...parts,
      isBulk: false,
      onEstablished: (welcome) => {
        if (!offersBulk(welcome)) return onEstablished()
        this.#bulk = new MessageStream(this.#options, { ...parts, isBulk: true, onEstablished })
      },
    })
  }

  #ended(address: string, why: string, cause: Error | undefined): void {
    const wasEstablished = this.#isEstablished
    const hadBulk = this.hasBulk
    this.#disconnect()
    if (wasEstablished) this.reconnector.ended(why)
    else if (hadBulk) this.reconnector.failed(`cannot open the bulk connection: ${why}`)
    else if (isHangUp(this.#options, address, why)) this.reconnector.hungUp(why)
    else this.reconnector.failed(cause ?? why)
  }

  #disconnect(): void {
    this.#control?.close()
    this.#bulk?.close()
    this.#control = null
    this.#bulk = null
    this.#isEstablished = false
  }
}
