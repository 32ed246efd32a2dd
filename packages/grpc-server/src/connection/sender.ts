/**
 * Sends responses on one connection, with backpressure from flow control and from the socket.
 * Streams that wait for the connection are served round-robin, one frame at a time.
 */
import type { Duplex } from 'node:stream'
import { PREFIX_BYTES } from '../grpc/message-reader.ts'
import { isLong, lengthOf, type OutgoingMessage } from '../grpc/outgoing-message.ts'
import { encodeStatusMessage, type Status } from '../grpc/status.ts'
import type { GrpcStream } from '../stream/grpc-stream.ts'
import { HpackEncoder } from '../hpack/hpack-encoder.ts'
import type { Fields } from '../stream/http-response.ts'
import {
  DEFAULT_FRAME_BYTES,
  DEFAULT_WINDOW_BYTES,
  ErrorCode,
  Flag,
  FrameType,
  Http2Error,
  MAX_WINDOW_BYTES,
} from '../http2/frames.ts'
import type { Http2Stream } from '../stream/http2-stream.ts'
import { WriteBuffer } from '../http2/write-buffer.ts'
import type { Refusal } from '../stream/request-head.ts'

/**
 * At this multiple of the socket limit, the server stops reading: further requests would only add
 * responses.
 */
const PAUSE_FACTOR = 4

/** Time slice for encoding large messages, in milliseconds; then other events get their turn. */
const ENCODING_SLICE_MS = 1

/** How much of a message is encoded while the client handles what it has: a window of the default size. */
const AHEAD_BYTES = DEFAULT_WINDOW_BYTES

export class Sender {
  readonly buffer: WriteBuffer
  readonly encoder: HpackEncoder = new HpackEncoder()
  maxFrameBytes: number = DEFAULT_FRAME_BYTES
  readonly #socket: Duplex
  readonly #maxSocketBytes: number
  #window = DEFAULT_WINDOW_BYTES
  /** Streams that wait only for the connection, the longest waiting first. */
  readonly #waiting = new Set<Http2Stream>()
  /** Streams whose next bytes are not ready. */
  readonly #suspended = new Set<Http2Stream>()
  #isSending = false
  /** Time spent on encoding in the current slice. */
  #encodingMs = 0
  #isYielding = false
  /** HEADERS or DATA were sent since the last `takeActivity`. */
  #wasActive = false

  constructor(socket: Duplex, maxSocketBytes: number) {
    this.buffer = new WriteBuffer(socket)
    this.#socket = socket
    // A socket emits `drain` only if it has buffered more than its high-water mark.
    this.#maxSocketBytes = Math.max(maxSocketBytes, socket.writableHighWaterMark)
  }

  takeActivity(): boolean {
    const wasActive = this.#wasActive
    this.#wasActive = false
    return wasActive
  }

  get #isFull(): boolean {
    return this.buffer.pendingBytes >= this.#maxSocketBytes
  }

  /** The client sends requests but does not read the responses. */
  get isCongested(): boolean {
    return this.buffer.pendingBytes >= PAUSE_FACTOR * this.#maxSocketBytes
  }

  /** Backpressure: stops reading until the socket has drained. */
  pauseReading(): void {
    this.buffer.flush()
    if (this.#socket.writableNeedDrain) this.#socket.pause()
  }

  socketDrained(): void {
    if (this.#socket.isPaused()) this.#socket.resume()
    this.#sendWaiting()
  }

  /** A complete unary response: HEADERS, DATA and trailers in three consecutive frames. */
  unary(stream: GrpcStream, message: OutgoingMessage): boolean {
    if (!this.message(stream, message)) return false
    this.end(stream, null)
    return true
  }

  /**
   * Sends a message that fits in a frame; false if it must be queued for flow control or behind
   * others.
   */
  message(stream: GrpcStream, message: OutgoingMessage): boolean {
    if (isLong(message)) return false
    const length = lengthOf(message)
    const size = PREFIX_BYTES + length
    if (size > stream.sendWindow || size > this.#window || size > this.maxFrameBytes) return false
    if (stream.queuedBytes > 0 || this.#waiting.size > 0 || this.#isFull) return false
    const { buffer } = this
    this.#sendHeaders(stream)
    buffer.data(stream.id, size, this.maxFrameBytes)
    buffer.byte(0)
    buffer.uint32(length)
    if (message instanceof Uint8Array) buffer.bytes(message)
    else for (const part of message) buffer.bytes(part)
    buffer.flushIfFull()
    stream.sendWindow -= size
    this.#window -= size
    return true
  }

  #sendHeaders(stream: Http2Stream): void {
    this.#wasActive = true
    if (stream.hasSentHeaders) return
    stream.hasSentHeaders = true
    const block = this.encoder.responseHeaders()
    this.buffer.frame(FrameType.HEADERS, Flag.END_HEADERS, stream.id, block)
  }

  /**
   * Sends the trailers; a failed call without messages gets a single HEADERS frame (Trailers-Only).
   */
  end(stream: GrpcStream, status: Status | null): void {
    const flags = Flag.END_HEADERS | Flag.END_STREAM
    if (status === null) {
      this.#sendHeaders(stream)
      return this.buffer.frame(FrameType.HEADERS, flags, stream.id, this.encoder.okTrailers())
    }
    this.#wasActive = true
    const { code, message } = status
    const fields = stream.hasSentHeaders
      ? trailers(code, message)
      : trailersOnly({ httpStatus: 200, code, message })
    this.buffer.frame(FrameType.HEADERS, flags, stream.id, this.encoder.fields(fields))
  }

  /** Rejects a request that does not reach a handler. */
  refusal(streamId: number, refusal: Refusal): void {
    const block = this.encoder.fields(trailersOnly(refusal))
    this.buffer.frame(FrameType.HEADERS, Flag.END_HEADERS | Flag.END_STREAM, streamId, block)
  }

  /**
   * Sends the header fields of an HTTP response, with CONTINUATION frames if necessary. `isAll`:
   * there is no body.
   */
  httpHead(streamId: number, fields: Fields, isAll: boolean): void {
    this.#wasActive = true
    const block = this.encoder.fields(fields)
    let type: number = FrameType.HEADERS
    let flags = isAll ? Flag.END_STREAM : 0
    for (let at = 0; at < block.length; at += this.maxFrameBytes) {
      const end = at + this.maxFrameBytes
      if (end >= block.length) flags |= Flag.END_HEADERS
      this.buffer.frame(type, flags, streamId, block.subarray(at, end))
      type = FrameType.CONTINUATION
      flags = 0
    }
  }

  /** Ends the body of an HTTP response, without trailers. */
  httpEnd(streamId: number): void {
    this.buffer.header(FrameType.DATA, Flag.END_STREAM, streamId, 0)
  }

  /** A WINDOW_UPDATE for the connection. */
  increaseWindow(increment: number): void {
    this.#window += increment
    if (this.#window > MAX_WINDOW_BYTES)
      throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, 'flow-control window exceeds 2^31-1')
    this.#sendWaiting()
  }

  /** Sends as much of the stream's queue as flow control allows. */
  send(stream: Http2Stream): void {
    if (!this.#canSend(stream)) return
    this.#waiting.add(stream)
    this.#sendWaiting()
  }

  remove(stream: Http2Stream): void {
    this.#waiting.delete(stream)
  }

  /**
   * Sends one frame of each waiting stream in turn. Callbacks may add and remove streams meanwhile.
   */
  #sendWaiting(): void {
    if (this.#isSending) return
    this.#isSending = true
    try {
      for (const stream of this.#waiting) {
        if (this.#window <= 0) return
        if (this.#isFull) return this.#awaitRoom()
        if (this.#encodingMs >= ENCODING_SLICE_MS) return this.#continueLater()
        this.#waiting.delete(stream)
        this.#sendFrame(stream)
        // Appended to the set, so this loop reaches it again.
        if (this.#canSend(stream)) this.#waiting.add(stream)
      }
    } finally {
      this.#isSending = false
    }
  }

  /**
   * The buffer is written at the end of this turn. If the kernel takes all of it at once, the socket
   * emits no `drain`, so that event is relied on only when the socket has announced it.
   */
  #awaitRoom(): void {
    if (!this.#socket.writableNeedDrain) this.#continueLater()
  }

  /**
   * A fast client may accept all of a large message; encoding it at once would block the event
   * loop.
   */
  #continueLater(): void {
    if (this.#isYielding) return
    this.#isYielding = true
    setImmediate(() => {
      this.#isYielding = false
      this.#encodingMs = 0
      this.#sendWaiting()
    })
  }

  #sendFrame(stream: Http2Stream): void {
    const { queue } = stream
    if (queue === null || !this.#canSend(stream)) return
    const size = Math.min(queue.bytes, this.maxFrameBytes, stream.sendWindow, this.#window)
    const beganMs = performance.now()
    const isReady = this.#prepare(stream, size)
    this.#encodingMs += performance.now() - beganMs
    if (!isReady) return
    this.#sendHeaders(stream)
    this.buffer.header(FrameType.DATA, 0, stream.id, size)
    const sent = queue.take(size, this.buffer)
    stream.sendWindow -= size
    this.#window -= size
    stream.afterSending(sent)
    if (queue.bytes > 0 && (stream.sendWindow <= 0 || this.#window <= 0))
      setImmediate(() => this.#prepareAhead(stream))
  }

  /**
   * Uses the wait for a WINDOW_UPDATE. Otherwise the server and a client with a small window would
   * work in turns. It runs after the buffer has been written.
   */
  #prepareAhead(stream: Http2Stream): void {
    if (!stream.isClosed && !this.#suspended.has(stream)) this.#prepare(stream, AHEAD_BYTES)
  }

  /** Returns whether the next bytes are ready. If not, the stream is suspended or has failed. */
  #prepare(stream: Http2Stream, bytes: number): boolean {
    try {
      const preparing = stream.queue?.prepare(bytes)
      if (preparing === undefined) return true
      this.#suspend(stream, preparing)
    } catch {
      failEncoding(stream)
    }
    return false
  }

  #suspend(stream: Http2Stream, until: Promise<void>): void {
    this.#suspended.add(stream)
    until
      .finally(() => this.#suspended.delete(stream))
      .then(() => this.send(stream))
      .catch(() => failEncoding(stream))
  }

  #canSend(stream: Http2Stream): boolean {
    return (
      !stream.isClosed &&
      stream.sendWindow > 0 &&
      stream.queuedBytes > 0 &&
      !this.#suspended.has(stream)
    )
  }
}

/** Clients repeat a refused call by themselves (RFC 9113, section 8.7). */
function failEncoding(stream: Http2Stream): void {
  stream.abort(
    stream.queue?.isRepeatable === true ? ErrorCode.REFUSED_STREAM : ErrorCode.INTERNAL_ERROR,
  )
}

function trailers(code: number, message: string): Fields {
  return [
    ['grpc-status', String(code)],
    ['grpc-message', encodeStatusMessage(message)],
  ]
}

function trailersOnly({ httpStatus, code, message, accepted }: Refusal): Fields {
  const status: Fields = [
    [':status', String(httpStatus)],
    ['content-type', 'application/grpc'],
    ...trailers(code, message),
  ]
  return accepted === undefined ? status : [...status, ['grpc-accept-encoding', accepted]]
}
