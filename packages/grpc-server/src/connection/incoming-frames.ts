/** Validates and dispatches incoming frames (RFC 9113, sections 4 to 6). */
import type { FloodGuard } from '../limits/flood-guard.ts'
import type { GrpcLimits } from '../options.ts'
import {
  DEFAULT_WINDOW_BYTES,
  ErrorCode,
  Flag,
  frameSizeError,
  FrameType,
  Http2Error,
  MAX_WINDOW_BYTES,
  protocolError,
  uint31At,
  uint32At,
} from '../http2/frames.ts'
import type { GracefulShutdown } from './goaway.ts'
import { HeaderBlocks } from '../http2/header-blocks.ts'
import type { Http2Stream } from '../stream/http2-stream.ts'
import type { OpenStreams } from './open-streams.ts'
import { ReceiveWindow } from '../stream/receive-window.ts'
import type { RequestHead } from '../stream/request-head.ts'
import { RequestDecoder } from './request-decoder.ts'
import type { Sender } from './sender.ts'
import { readSettings } from '../http2/settings.ts'

/** Ratio of the connection window to the stream window. */
const WINDOWS_PER_CONNECTION = 4
/**
 * Interval between WINDOW_UPDATE frames during a slow upload. The client's keepalive PING is queued
 * behind its data, so without these frames the client would time out the connection.
 */
const CREDIT_INTERVAL_MS = 500
/** Minimum frame size that counts as an upload. Avoids a clock read for ordinary small requests. */
const MIN_UPLOAD_FRAME_BYTES = 4_096
const STREAM_ID_BITS = 0x7fff_ffff

/** Connection-level event callbacks. */
export interface FrameEvents {
  /** Called when valid request headers arrive. */
  onRequest(streamId: number, endsStream: boolean, head: RequestHead): void
  /** Called for a malformed request. The stream must be reset with `code`. */
  onRefused(streamId: number, code: number): void
  /** Called when the client sends GOAWAY. */
  onClientGoAway(): void
  /** Called when the client acknowledges the first GOAWAY of a graceful shutdown. */
  onShutdownAcknowledged(): void
}

/** Throws an {@link Http2Error} for a connection error; resets the stream for a stream error. */
export class IncomingFrames {
  /** Size of the connection-level receive window. */
  readonly windowBytes: number
  readonly #streams: OpenStreams
  readonly #sender: Sender
  readonly #guard: FloodGuard
  readonly #shutdown: GracefulShutdown
  readonly #events: FrameEvents
  readonly #requests: RequestDecoder
  readonly #blocks: HeaderBlocks
  readonly #window: ReceiveWindow
  #hasSettings = false
  #creditedAt = performance.now()
  #initialWindow = DEFAULT_WINDOW_BYTES

  constructor(parts: {
    readonly limits: GrpcLimits
    readonly streams: OpenStreams
    readonly sender: Sender
    readonly guard: FloodGuard
    readonly shutdown: GracefulShutdown
    readonly events: FrameEvents
  }) {
    const { maxHeaderListBytes, windowBytes } = parts.limits
    this.windowBytes = Math.min(WINDOWS_PER_CONNECTION * windowBytes, MAX_WINDOW_BYTES)
    this.#streams = parts.streams
    this.#sender = parts.sender
    this.#guard = parts.guard
    this.#shutdown = parts.shutdown
    this.#events = parts.events
    this.#requests = new RequestDecoder(maxHeaderListBytes)
    this.#blocks = new HeaderBlocks(maxHeaderListBytes, (streamId, endsStream, bytes, start, end) =>
      this.#headerBlock(streamId, endsStream, bytes, start, end),
    )
    this.#window = new ReceiveWindow(this.windowBytes)
  }

  /** The client's SETTINGS_INITIAL_WINDOW_SIZE: the send window of new streams. */
  get initialWindow(): number {
    return this.#initialWindow
  }

  /** Handles one frame, whose payload is `bytes` in [start, end). */
  take(
    type: number,
    flags: number,
    streamId: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (this.#blocks.isUnfinished && type !== FrameType.CONTINUATION)
      throw protocolError('expected a CONTINUATION frame')
    if (!this.#hasSettings && type !== FrameType.SETTINGS)
      throw protocolError('expected SETTINGS as the first frame')
    switch (type) {
      case FrameType.DATA:
        return this.#data(flags, streamId, bytes, start, end)
      case FrameType.HEADERS:
        return this.#blocks.headers(flags, streamId, bytes, start, end)
      case FrameType.CONTINUATION:
        if (start === end) this.#guard.countControl()
        return this.#blocks.continuation(flags, streamId, bytes, start, end)
      case FrameType.RST_STREAM:
        return this.#rstStream(streamId, end - start)
      case FrameType.SETTINGS:
        return this.#settings(flags, streamId, bytes, start, end)
      case FrameType.PING:
        return this.#ping(flags, streamId, bytes, start, end)
      case FrameType.WINDOW_UPDATE:
        return this.#windowUpdate(streamId, bytes, start, end)
      case FrameType.GOAWAY:
        return this.#goAway(streamId, end - start)
      case FrameType.PRIORITY:
        return this.#priority(streamId, bytes, start, end)
      case FrameType.PUSH_PROMISE:
        throw protocolError('PUSH_PROMISE from a client')
      default:
        return this.#guard.countControl()
    }
  }

  #data(flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (streamId === 0) throw protocolError('DATA on stream 0')
    const size = end - start
    this.#countReceived(size)
    const padding = (flags & Flag.PADDED) === 0 ? 0 : 1 + (bytes[start] as number)
    if (padding > size) throw protocolError('padding exceeds the frame')
    const from = padding === 0 ? start : start + 1
    const to = padding === 0 ? end : end - padding + 1
    const endsStream = (flags & Flag.END_STREAM) !== 0
    if (from === to && !endsStream) this.#guard.countControl()
    const stream = this.#streams.find(streamId)
    if (stream === undefined || stream.isHalfClosed) return this.#unexpectedFrame(streamId, stream)
    if (!stream.received.take(size)) return this.#resetStream(stream, ErrorCode.FLOW_CONTROL_ERROR)
    if (!stream.received.countContent(to - from) || (endsStream && !stream.received.hasAllContent))
      return this.#resetStream(stream, ErrorCode.PROTOCOL_ERROR)
    if (to > from) stream.takeData(bytes, from, to)
    if (endsStream) stream.halfClose()
    else if (!stream.isClosed) stream.credit()
  }

  /**
   * Applies connection-level flow control. The window is replenished immediately so that a paused
   * stream cannot stall other streams. Buffering is bounded by `maxBufferedBytes`.
   */
  #countReceived(bytes: number): void {
    if (!this.#window.take(bytes))
      throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, 'connection flow-control window exceeded')
    const isDue =
      bytes >= MIN_UPLOAD_FRAME_BYTES && performance.now() - this.#creditedAt >= CREDIT_INTERVAL_MS
    const credit = isDue ? this.#window.credit(0) : this.#window.credit()
    if (credit === 0) return
    this.#creditedAt = performance.now()
    const { buffer } = this.#sender
    buffer.delayed(() => buffer.windowUpdate(0, credit))
  }

  /** Handles DATA or HEADERS on a half-closed, closed or idle stream (section 5.1). */
  #unexpectedFrame(streamId: number, stream?: Http2Stream): void {
    if (stream !== undefined) return this.#resetStream(stream, ErrorCode.STREAM_CLOSED)
    if (this.#streams.isIdle(streamId)) throw protocolError(`frame on idle stream ${streamId}`)
    if (this.#streams.mayBeReset(streamId)) return
    if (this.#shutdown.isIgnored(streamId)) return
    throw new Http2Error(ErrorCode.STREAM_CLOSED, `frame on closed stream ${streamId}`)
  }

  /**
   * Resets a stream after a client error. Counts towards the reset rate limit, to mitigate the
   * MadeYouReset attack.
   */
  #resetStream(stream: Http2Stream, code: number): void {
    this.#guard.countReset()
    stream.abort(code)
  }

  #headerBlock(
    streamId: number,
    endsStream: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (streamId > this.#streams.lastId) {
      this.#streams.begin(streamId)
      this.#guard.streamOpened()
      const head = this.#requests.read(bytes, start, end)
      if (typeof head === 'number') this.#events.onRefused(streamId, head)
      else this.#events.onRequest(streamId, endsStream, head)
      return
    }
    // Every header block must be decoded, since it may change the HPACK table.
    const areTrailers = this.#requests.readTrailers(bytes, start, end)
    const stream = this.#streams.find(streamId)
    if (stream === undefined || stream.isHalfClosed) return this.#unexpectedFrame(streamId, stream)
    if (!endsStream || !areTrailers || !stream.received.hasAllContent)
      return this.#resetStream(stream, ErrorCode.PROTOCOL_ERROR)
    stream.halfClose()
  }

  #rstStream(streamId: number, size: number): void {
    if (size !== 4) throw frameSizeError('RST_STREAM')
    if (streamId === 0 || this.#streams.isIdle(streamId))
      throw protocolError('RST_STREAM on an idle stream')
    const stream = this.#streams.find(streamId)
    if (stream === undefined) return this.#guard.countLateReset()
    this.#guard.countCancellation(stream.answeredAt)
    stream.cancel()
  }

  #settings(flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (streamId !== 0) throw protocolError('SETTINGS on a stream')
    if ((flags & Flag.ACK) !== 0) {
      if (end > start) throw frameSizeError('SETTINGS')
      if (!this.#hasSettings) throw protocolError('expected SETTINGS as the first frame')
      return
    }
    if (this.#hasSettings) this.#guard.countControl()
    this.#hasSettings = true
    const settings = readSettings(bytes, start, end)
    if (settings.headerTableBytes !== undefined)
      this.#sender.encoder.maxTableBytes = settings.headerTableBytes
    if (settings.maxFrameBytes !== undefined) this.#sender.maxFrameBytes = settings.maxFrameBytes
    if (settings.initialWindowBytes !== undefined)
      this.#changeInitialWindow(settings.initialWindowBytes)
    this.#sender.buffer.header(FrameType.SETTINGS, Flag.ACK, 0, 0)
  }

  /** Adjusts all open stream windows when the initial window size changes (section 6.9.2). */
  #changeInitialWindow(initialWindow: number): void {
    const difference = initialWindow - this.#initialWindow
    this.#initialWindow = initialWindow
    for (const stream of this.#streams.values()) {
      stream.sendWindow += difference
      if (stream.sendWindow > MAX_WINDOW_BYTES)
        throw new Http2Error(ErrorCode.FLOW_CONTROL_ERROR, 'flow-control window exceeds 2^31-1')
      this.#sender.send(stream)
    }
  }

  #ping(flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (streamId !== 0) throw protocolError('PING on a stream')
    if (end - start !== 8) throw frameSizeError('PING')
    if ((flags & Flag.ACK) !== 0) {
      if (this.#shutdown.isAcknowledgedBy(bytes[start])) this.#events.onShutdownAcknowledged()
      return
    }
    this.#guard.countPing(this.#streams.size, this.#sender.takeActivity())
    const { buffer } = this.#sender
    const payload = bytes.subarray(start, end)
    buffer.delayed(() => buffer.frame(FrameType.PING, Flag.ACK, 0, payload))
  }

  #windowUpdate(streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (end - start !== 4) throw frameSizeError('WINDOW_UPDATE')
    const increment = uint31At(bytes, start)
    if (streamId === 0) {
      if (increment === 0) throw protocolError('WINDOW_UPDATE with an increment of 0')
      return this.#sender.increaseWindow(increment)
    }
    const stream = this.#streams.find(streamId)
    if (stream === undefined) {
      if (this.#streams.isIdle(streamId)) throw protocolError(`frame on idle stream ${streamId}`)
      return
    }
    if (increment === 0) return this.#resetStream(stream, ErrorCode.PROTOCOL_ERROR)
    stream.sendWindow += increment
    if (stream.sendWindow > MAX_WINDOW_BYTES)
      return this.#resetStream(stream, ErrorCode.FLOW_CONTROL_ERROR)
    this.#sender.send(stream)
  }

  #goAway(streamId: number, size: number): void {
    if (streamId !== 0) throw protocolError('GOAWAY on a stream')
    if (size < 8) throw frameSizeError('GOAWAY')
    this.#guard.countControl()
    this.#events.onClientGoAway()
  }

  /** Priorities are deprecated and ignored, but the frame must be valid (section 5.3.2). */
  #priority(streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (streamId === 0) throw protocolError('PRIORITY on stream 0')
    this.#guard.countControl()
    if (end - start === 5 && (uint32At(bytes, start) & STREAM_ID_BITS) !== streamId) return
    const code = end - start === 5 ? ErrorCode.PROTOCOL_ERROR : ErrorCode.FRAME_SIZE_ERROR
    const stream = this.#streams.find(streamId)
    if (stream !== undefined) return this.#resetStream(stream, code)
    throw new Http2Error(code, 'invalid PRIORITY frame')
  }
}
