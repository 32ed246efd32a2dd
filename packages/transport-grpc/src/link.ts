/** The outbound stream to one peer: reconnects, and drops messages when its send queue is full. */
import type { Message, NodeId } from '@coracle/raft-core'
import { encodeMessage } from '@coracle/raft-core/codec'
import { type PeerReports, Reconnector } from '@coracle/raft-core/transport'
import type { Client, ClientDuplexStream } from '@grpc/grpc-js'
import { isHangUp, openClient } from './dial.ts'
import { FRAME_HEADER_BYTES, seal } from './frame.ts'
import { helloMetadata, replyRejection } from './handshake.ts'
import type { Resolved } from './options.ts'
import { type Bytes, MESSAGES } from './service.ts'

/** One attempt: a channel with its stream, from the call to its final status. */
interface Attempt {
  readonly address: string
  readonly client: Client
  readonly call: ClientDuplexStream<Bytes, Bytes>
  readonly deadline: NodeJS.Timeout
  established: boolean
  queuedBytes: number
}

export class Link {
  readonly reconnector: Reconnector
  readonly #options: Resolved
  #attempt: Attempt | null = null

  constructor(peer: NodeId, address: string, options: Resolved, reports: PeerReports) {
    this.#options = options
    const call = (each: string): void => {
      this.#attempt = this.#call(peer, each)
    }
    this.reconnector = new Reconnector({ peer, address, options, call, ...reports })
  }

  send(message: Message): void {
    const { maxQueuedBytes } = this.#options
    const attempt = this.#attempt
    if (attempt === null || !attempt.established) return this.reconnector.lost()
    if (attempt.queuedBytes >= maxQueuedBytes) return this.reconnector.lost()
    const frame = this.#encode(message)
    if (frame === null) return
    const { byteLength } = frame
    if (attempt.queuedBytes > 0 && attempt.queuedBytes + byteLength > maxQueuedBytes)
      return this.reconnector.lost()
    attempt.queuedBytes += byteLength
    attempt.call.write(frame, () => {
      attempt.queuedBytes -= byteLength
    })
  }

  close(): void {
    this.reconnector.close()
    if (this.#attempt !== null) this.#cancel(this.#attempt)
  }

  #encode(message: Message): Uint8Array | null {
    try {
      const frame = encodeMessage(message, { reserveBytes: FRAME_HEADER_BYTES })
      const { maxMessageBytes } = this.#options
      if (frame.byteLength <= maxMessageBytes) return seal(frame)
      this.reconnector.refused(
        `a message of ${frame.byteLength} bytes exceeds the limit of ${maxMessageBytes}`,
      )
    } catch (error) {
      this.reconnector.refused(String(error))
    }
    return null
  }

  #call(to: NodeId, address: string): Attempt {
    const { id: from, cluster, incarnation, handshakeTimeoutMs } = this.#options
    const client = openClient(this.#options, address)
    const { path, requestSerialize, responseDeserialize } = MESSAGES
    const metadata = helloMetadata({ cluster, from, to, incarnation })
    const call = client.makeBidiStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      metadata,
      {},
    )
    const deadline = setTimeout(() => this.#ended(attempt, 'handshake timeout'), handshakeTimeoutMs)
    const attempt: Attempt = { address, client, call, deadline, established: false, queuedBytes: 0 }
    call.on('metadata', (answer) => {
      const objection = replyRejection(answer, cluster, to)
      if (objection === null) this.#established(attempt)
      else this.#ended(attempt, objection)
    })
    call.on('data', () => this.#ended(attempt, 'unexpected data'))
    // Ignored: the status event follows in any case, with the same information.
    call.on('error', () => {})
    call.on('status', ({ details }) => this.#ended(attempt, details || 'the peer ended the stream'))
    return attempt
  }

  #established(attempt: Attempt): void {
    if (attempt !== this.#attempt) return
    attempt.established = true
    clearTimeout(attempt.deadline)
    this.reconnector.connected()
  }

  /**
   * Handles the end of an attempt. Only the first reason counts: closing the attempt causes further
   * events.
   */
  #ended(attempt: Attempt, why: string): void {
    if (attempt !== this.#attempt) return
    this.#cancel(attempt)
    if (attempt.established) this.reconnector.ended(why)
    else if (isHangUp(this.#options, attempt.address, why)) this.reconnector.hungUp(why)
    else this.reconnector.failed(why)
  }

  #cancel({ client, call, deadline }: Attempt): void {
    this.#attempt = null
    clearTimeout(deadline)
    call.cancel()
    client.close()
  }
}
