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
import type { Rejection } from '../stream/request-head.ts'

/** The server stops reading requests when unsent data reaches this multiple of `maxSocketBytes`. */
const PAUSE_FACTOR = 4

/** Maximum time spent encoding large messages before yielding to the event loop. */
const ENCODING_SLICE_MS = 1

/** Number of bytes to encode in advance while waiting for a WINDOW_UPDATE. */
const AHEAD_BYTES = DEFAULT_WINDOW_BYTES

export class Sender {
  readonly buffer: WriteBuffer
  readonly encoder: HpackEncoder = new HpackEncoder()
  maxFrameBytes: number = DEFAULT_FRAME_BYTES
  readonly #socket: Duplex
  readonly #maxSocketBytes: number
  #window = DEFAULT_WINDOW_BYTES
  /** FIFO queue of streams that are ready to send when the connection has capacity. */
  readonly #waiting = new Set<Http2Stream>()
  /** Streams waiting for their message source to produce more data. */
  readonly #suspended = new Set<Http2Stream>()
  #isSending = false
  /** Time spent on encoding in the current slice. */
  #encodingMs = 0
  #isYielding = false
  /** Whether HEADERS or DATA were sent since the last `takeActivity`. */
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

  /** Whether unsent responses are piling up because the client is not reading them. */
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

  /** Sends a unary response as three consecutive frames: HEADERS, DATA and trailers. */
  unary(stream: GrpcStream, message: OutgoingMessage): boolean {
    if (!this.message(stream, message)) return false
    this.end(stream, null)
    return true
  }

  /** Tries to send a message immediately in one frame. Returns false if it must be queued. */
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

  /** Rejects a request without invoking a handler. */
  rejection(streamId: number, rejection: Rejection): void {
    const block = this.encoder.fields(trailersOnly(rejection))
    this.buffer.frame(FrameType.HEADERS, Flag.END_HEADERS | Flag.END_STREAM, streamId, block)
  }

  /**
   * Sends HTTP response headers, using CONTINUATION frames if necessary. Set `endsStream` if the
   * response has no body.
   */
  httpHead(streamId: number, fields: Fields, endsStream: boolean): void {
    this.#wasActive = true
    const block = this.encoder.fields(fields)
    let type: number = FrameType.HEADERS
    let flags = endsStream ? Flag.END_STREAM : 0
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

  /** Handles a connection-level WINDOW_UPDATE. */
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
   * Sends frames from the waiting streams round-robin. Callbacks may modify the set during
   * iteration.
   */
  #sendWaiting(): void {
    if (this.#isSending) return
    this.#isSending = true
    try {
      for (const stream of this.#waiting) {
        if (this.#window <= 0) return
        if (this.#isFull) return this.#awaitCapacity()
        if (this.#encodingMs >= ENCODING_SLICE_MS) return this.#continueLater()
        this.#waiting.delete(stream)
        this.#sendFrame(stream)
        // Requeue the stream. The iterator also visits newly added entries.
        if (this.#canSend(stream)) this.#waiting.add(stream)
      }
    } finally {
      this.#isSending = false
    }
  }

  /**
   * Waits for socket capacity. No `drain` event is emitted if the kernel accepts the entire pending
   * write, so retry on the next event-loop iteration unless `writableNeedDrain` is set.
   */
  #awaitCapacity(): void {
    if (!this.#socket.writableNeedDrain) this.#continueLater()
  }

  /**
   * Resumes sending on the next event-loop iteration, so that encoding a large message for a fast
   * client does not block the loop.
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
   * Encodes ahead while waiting for a WINDOW_UPDATE, so that encoding overlaps with client
   * processing even when the window is small. Runs after the buffer is flushed.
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

/**
 * Resets the stream after an encoding error. Clients retry REFUSED_STREAM automatically (RFC 9113,
 * section 8.7).
 */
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

function trailersOnly({ httpStatus, code, message, accepted }: Rejection): Fields {
  const status: Fields = [
    [':status', String(httpStatus)],
    ['content-type', 'application/grpc'],
    ...trailers(code, message),
  ]
  return accepted === undefined ? status : [...status, ['grpc-accept-encoding', accepted]]
}
