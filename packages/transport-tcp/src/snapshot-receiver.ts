/** Receives a snapshot, applying backpressure to the sender if the consumer is slow. */
import type { InstallSnapshot, NodeId, OpenSnapshot } from '@coracle/raft-core'
import { decodeMessage } from '@coracle/raft-core/codec'
import type { CallerHandlers } from '@coracle/raft-core/internal/node'
import type { Connection } from './connection.ts'
import { ProtocolError } from './frame.ts'
import { decodeSnapshotFrame, encodeResult, encodeHeld } from './snapshot-frames.ts'

/** How long to wait for the sender to disconnect after the result is sent. */
const CLOSE_TIMEOUT_MS = 5_000

export interface Receiving {
  readonly from: NodeId
  readonly to: NodeId
  readonly handlers: CallerHandlers
  readonly maxBufferBytes: number
}

/** Passes the incoming snapshot to `onSnapshot`, and reports the result to the sender. */
export function receiveSnapshot(connection: Connection, receiving: Receiving): void {
  const { from, to, handlers, maxBufferBytes } = receiving
  const chunks = new ChunkQueue(connection, maxBufferBytes)
  connection.onClosed((why) => chunks.fail(why))
  connection.onPayload((payload) => {
    const message = decodeMessage(payload, { from, to })
    if (message?.type !== 'install-snapshot')
      throw new ProtocolError('a snapshot transfer must start with install-snapshot')
    connection.onPayload((frame) => chunks.take(frame))
    serve(connection, handlers, message, chunks)
  })
}

function serve(
  connection: Connection,
  handlers: CallerHandlers,
  message: InstallSnapshot,
  chunks: ChunkQueue,
): void {
  const answer = (refusal: string | null): void => {
    connection.write(encodeResult(refusal))
    chunks.discard()
    // Closing a socket with unread data could discard the reply, so the sender closes it first.
    const timer = setTimeout(
      () =>
        connection.destroy(new Error('the sender did not close the connection after the outcome')),
      CLOSE_TIMEOUT_MS,
    )
    connection.onClosed(() => clearTimeout(timer))
  }
  let isOpen = false
  const open: OpenSnapshot = async (held) => {
    if (isOpen) throw new TypeError('a snapshot can be opened only once')
    isOpen = true
    connection.write(encodeHeld(held))
    return { offset: await chunks.started, chunks }
  }
  handlers.onSnapshot(message, open).then(
    () => answer(null),
    (reason: unknown) => answer(reason instanceof Error ? reason.message : String(reason)),
  )
}

/** Buffers incoming chunks, and pauses the socket when the buffer is full. */
class ChunkQueue implements AsyncIterableIterator<Uint8Array> {
  readonly #connection: Connection
  readonly #maxBytes: number
  readonly #chunks: Uint8Array[] = []
  readonly #readers: (() => void)[] = []
  #queuedBytes = 0
  #receivedBytes = 0
  #state: 'open' | 'ended' | 'discarded' | Error = 'open'
  /** The start offset from the sender. */
  readonly started: Promise<number>
  #start: ((offset: number) => void) | null = null
  #failStart: (why: Error) => void = () => {}

  constructor(connection: Connection, maxBytes: number) {
    this.#connection = connection
    this.#maxBytes = maxBytes
    this.started = new Promise((resolve, reject) => {
      this.#start = resolve
      this.#failStart = reject
    })
    // Prevent an unhandled rejection if `open` is never called.
    this.started.catch(() => {})
  }

  take(payload: Uint8Array): void {
    if (this.#state === 'discarded') return
    if (this.#state !== 'open') throw new ProtocolError('data after the end frame of a snapshot')
    const frame = decodeSnapshotFrame(payload)
    if ((frame.kind === 'start') !== (this.#start !== null))
      throw new ProtocolError('a snapshot must have exactly one start frame, before its chunks')
    if (frame.kind === 'start') {
      this.#start?.(frame.offset)
      this.#start = null
    } else if (frame.kind === 'end') {
      if (frame.totalBytes !== this.#receivedBytes)
        throw new ProtocolError(
          `incomplete snapshot: received ${this.#receivedBytes} of ${frame.totalBytes} bytes`,
        )
      this.#state = 'ended'
    } else {
      this.#receivedBytes += frame.bytes.byteLength
      this.#queuedBytes += frame.bytes.byteLength
      this.#chunks.push(frame.bytes)
      if (this.#queuedBytes >= this.#maxBytes) this.#connection.pause()
    }
    this.#notifyReaders()
  }

  /** Fails the stream, unless the entire snapshot was already received. */
  fail(why: Error): void {
    if (this.#state === 'open') this.#state = why
    this.#failStart(why)
    this.#notifyReaders()
  }

  /** Discards buffered chunks and any that arrive later. */
  discard(): void {
    if (this.#state === 'open') this.#state = 'discarded'
    this.#chunks.length = 0
    this.#connection.resume()
    this.#notifyReaders()
  }

  async next(): Promise<IteratorResult<Uint8Array>> {
    while (this.#chunks.length === 0 && this.#state === 'open')
      await new Promise<void>((resolve) => this.#readers.push(resolve))
    if (this.#state === 'discarded') throw new Error('the snapshot was discarded')
    if (this.#state instanceof Error) throw this.#state
    const chunk = this.#chunks.shift()
    if (chunk === undefined) return { done: true, value: undefined }
    this.#queuedBytes -= chunk.byteLength
    if (this.#queuedBytes < this.#maxBytes) this.#connection.resume()
    return { done: false, value: chunk }
  }

  return(): Promise<IteratorResult<Uint8Array>> {
    this.discard()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  #notifyReaders(): void {
    for (const resume of this.#readers.splice(0)) resume()
  }
}
