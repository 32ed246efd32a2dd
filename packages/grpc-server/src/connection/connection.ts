/** The server side of one HTTP/2 connection (RFC 9113). */
import type { Duplex } from 'node:stream'
import { bindContext } from '@coracle/raft-core/internal'
import type { Handler } from '../grpc/call.ts'
import type { Deadlines } from '../grpc/deadlines.ts'
import type { OutgoingMessage } from '../grpc/outgoing-message.ts'
import type { Routes } from '../grpc/routes.ts'
import { Code, type Status } from '../grpc/status.ts'
import { type GrpcConnection, GrpcStream } from '../stream/grpc-stream.ts'
import type { HttpHandler } from '../stream/http-exchange.ts'
import type { Fields } from '../stream/http-response.ts'
import type { Identity } from '../identity.ts'
import { type HttpConnection, HttpStream } from '../stream/http-stream.ts'
import { FloodGuard } from '../limits/flood-guard.ts'
import { Keepalive } from '../limits/keepalive.ts'
import type { GrpcLimits } from '../options.ts'
import {
  DEFAULT_WINDOW_BYTES,
  ErrorCode,
  FrameReader,
  FrameType,
  Http2Error,
} from '../http2/frames.ts'
import { GracefulShutdown } from './goaway.ts'
import type { Http2Stream } from '../stream/http2-stream.ts'
import { IncomingFrames } from './incoming-frames.ts'
import { OpenStreams } from './open-streams.ts'
import type { RequestHead } from '../stream/request-head.ts'
import { Sender } from './sender.ts'
import { writeSettings } from '../http2/settings.ts'

/** State shared by all of a server's connections. */
export interface ConnectionContext {
  readonly routes: Routes
  /** Handler for non-gRPC requests. If undefined, they are rejected. */
  readonly onHttp2: HttpHandler | undefined
  readonly limits: GrpcLimits
  readonly deadlines: Deadlines
  /** Whether the connection uses TLS. */
  readonly isSecure: boolean
}

const KEEPALIVE_PING = new Uint8Array(8)
const LINGER_MS = 1_000
const CLOSING: Status = { code: Code.UNAVAILABLE, message: 'transport is closing' }

export class Connection implements GrpcConnection, HttpConnection {
  readonly maxMessageBytes: number
  readonly windowBytes: number
  readonly maxQueuedBytes: number
  readonly #socket: Duplex
  readonly #identify: () => Identity
  readonly #context: ConnectionContext
  readonly #limits: GrpcLimits
  readonly #onClose: () => void
  readonly #sender: Sender
  readonly #streams = new OpenStreams()
  readonly #guard: FloodGuard
  readonly #shutdown: GracefulShutdown
  readonly #frames: IncomingFrames
  readonly #reader: FrameReader
  readonly #keepalive: Keepalive
  #bufferedBytes = 0
  #identity: Identity | null = null
  #isClosed = false

  constructor(
    socket: Duplex,
    context: ConnectionContext,
    identify: () => Identity,
    onClose: () => void,
  ) {
    const { limits } = context
    this.#socket = socket
    this.#context = context
    this.#limits = limits
    this.#identify = identify
    this.#onClose = onClose
    this.maxMessageBytes = limits.maxMessageBytes
    this.windowBytes = limits.windowBytes
    this.maxQueuedBytes = limits.maxQueuedBytes
    this.#sender = new Sender(socket, limits.maxSocketBytes)
    this.#guard = new FloodGuard(limits)
    this.#shutdown = new GracefulShutdown(this.#sender.buffer)
    this.#keepalive = new Keepalive(limits)
    this.#frames = this.#readFrames()
    this.#reader = new FrameReader((type, flags, streamId, bytes, start, end) => {
      if (!this.#isClosed) this.#frames.take(type, flags, streamId, bytes, start, end)
    })
    this.#sendSettings()
    // Bind the async context. A resumed socket would otherwise inherit the context of the call
    // whose write drained it.
    const read = bindContext((bytes: Uint8Array) => this.read(bytes))
    socket.on('data', read)
    socket.on('drain', () => this.#sender.socketDrained())
    socket.on('error', () => this.destroy())
    socket.on('end', () => this.destroy())
    socket.on('close', () => this.destroy())
  }

  #readFrames(): IncomingFrames {
    return new IncomingFrames({
      limits: this.#limits,
      streams: this.#streams,
      sender: this.#sender,
      guard: this.#guard,
      shutdown: this.#shutdown,
      events: {
        onRequest: (streamId, endsStream, head) => this.#request(streamId, endsStream, head),
        onRefused: (streamId, code) => this.#reject(streamId, code),
        onClientGoAway: () => this.goAway(),
        onShutdownAcknowledged: () => this.#sendFinalGoAway(),
      },
    })
  }

  #sendSettings(): void {
    const { buffer } = this.#sender
    buffer.frame(FrameType.SETTINGS, 0, 0, writeSettings(this.#limits))
    buffer.windowUpdate(0, this.#frames.windowBytes - DEFAULT_WINDOW_BYTES)
  }

  get peer(): string {
    return (this.#identity ??= this.#identify()).peer
  }

  get isSecure(): boolean {
    return this.#context.isSecure
  }

  get commonName(): string | undefined {
    return (this.#identity ??= this.#identify()).commonName
  }

  /** Processes received bytes, which start after the connection preface. */
  read(bytes: Uint8Array): void {
    if (this.#isClosed) return
    this.#keepalive.read()
    try {
      this.#reader.read(bytes)
    } catch (error) {
      const { code, message } =
        error instanceof Http2Error
          ? error
          : { code: ErrorCode.INTERNAL_ERROR, message: 'internal error' }
      this.#fail(code, message)
    }
    if (this.#sender.isCongested) this.#sender.pauseReading()
  }

  #request(streamId: number, endsStream: boolean, head: RequestHead): void {
    if (this.#shutdown.isIgnored(streamId)) return
    if (this.#streams.size >= this.#limits.maxConcurrentStreams)
      return this.#reject(streamId, ErrorCode.REFUSED_STREAM)
    this.#open(streamId, endsStream, head)
  }

  #reject(streamId: number, code: number): void {
    this.#guard.countReset()
    this.#reset(streamId, code)
  }

  /** Dispatches a request to a gRPC handler or to the HTTP handler. */
  #open(streamId: number, endsStream: boolean, head: RequestHead): void {
    const { onHttp2 } = this.#context
    if (head.http === null || onHttp2 === undefined)
      return this.#openCall(streamId, endsStream, head)
    if (isContentMissing(endsStream, head)) return this.#reject(streamId, ErrorCode.PROTOCOL_ERROR)
    this.#guard.callStarted()
    const stream = new HttpStream(streamId, head, head.http, this, this.#frames.initialWindow)
    this.#startExchange(stream, endsStream, onHttp2)
  }

  #openCall(streamId: number, endsStream: boolean, head: RequestHead): void {
    const handler = this.#context.routes.find(head.path)
    if (head.rejection !== null || handler === undefined) {
      const rejection = head.rejection ?? {
        httpStatus: 200,
        ...this.#context.routes.rejection(head.path),
      }
      this.#sender.rejection(streamId, rejection)
      if (!endsStream) this.#reset(streamId, ErrorCode.NO_ERROR)
      return
    }
    if (isContentMissing(endsStream, head)) return this.#reject(streamId, ErrorCode.PROTOCOL_ERROR)
    this.#guard.callStarted()
    this.#startCall(streamId, endsStream, head, handler)
  }

  #startCall(streamId: number, endsStream: boolean, head: RequestHead, handler: Handler): void {
    const stream = new GrpcStream(streamId, head, handler, this, this.#frames.initialWindow)
    this.#streams.add(stream)
    this.#context.deadlines.add(stream)
    stream.open()
    if (endsStream) stream.halfClose()
  }

  #startExchange(stream: HttpStream, endsStream: boolean, handler: HttpHandler): void {
    this.#streams.add(stream)
    // Half-close before calling `open`, or a synchronous response would trigger an RST_STREAM.
    if (endsStream) stream.halfClose()
    stream.open(handler)
  }

  #reset(streamId: number, code: number): void {
    this.#sender.buffer.rstStream(streamId, code)
    this.#streams.addReset(streamId)
  }

  sendUnary(stream: GrpcStream, message: OutgoingMessage): boolean {
    if (!this.#sender.unary(stream, message)) return false
    this.#end(stream)
    return true
  }

  sendMessage(stream: GrpcStream, message: OutgoingMessage): boolean {
    stream.answeredAt ??= performance.now()
    return this.#sender.message(stream, message)
  }

  scheduleSend(stream: Http2Stream): void {
    this.#sender.send(stream)
  }

  sendTrailers(stream: GrpcStream, status: Status | null): void {
    this.#sender.end(stream, status)
    this.#end(stream)
  }

  sendHead(stream: HttpStream, fields: Fields, endsStream: boolean): void {
    this.#sender.httpHead(stream.id, fields, endsStream)
    if (endsStream) this.#end(stream)
    else stream.answeredAt = performance.now()
  }

  sendBodyEnd(stream: HttpStream): void {
    this.#sender.httpEnd(stream.id)
    this.#end(stream)
  }

  /**
   * Closes the stream. Sends RST_STREAM with NO_ERROR if the client is still sending (section 8.1).
   */
  #end(stream: Http2Stream): void {
    if (!stream.isHalfClosed) this.#reset(stream.id, ErrorCode.NO_ERROR)
    stream.close()
  }

  sendReset(stream: Http2Stream, code: number): void {
    this.#reset(stream.id, code)
  }

  sendWindowUpdate(stream: Http2Stream, bytes: number): void {
    this.#sender.buffer.windowUpdate(stream.id, bytes)
  }

  reserveBuffer(bytes: number): boolean {
    if (bytes > 0 && this.#bufferedBytes + bytes > this.#limits.maxBufferedBytes) return false
    this.#bufferedBytes += bytes
    return true
  }

  remove(stream: Http2Stream): void {
    this.#streams.delete(stream)
    this.#sender.remove(stream)
    this.#context.deadlines.remove(stream)
    this.#maybeEnd()
  }

  /** Starts a graceful shutdown: sends GOAWAY, drains in-flight calls, then closes. */
  goAway(): void {
    if (!this.#isClosed) this.#shutdown.begin()
  }

  #sendFinalGoAway(): void {
    this.#shutdown.sendFinal(this.#streams.lastId)
    this.#maybeEnd()
  }

  #maybeEnd(): void {
    if (this.#shutdown.isFinal && this.#streams.size === 0 && !this.#isClosed) this.#endGracefully()
  }

  /** Handles a connection error by sending GOAWAY and closing the connection (section 5.4.1). */
  #fail(code: number, message: string): void {
    const { buffer } = this.#sender
    buffer.goAway(this.#streams.lastId, code, message)
    this.#endGracefully()
  }

  /**
   * Flushes pending frames and half-closes the socket. The socket is destroyed if it is still open
   * after `LINGER_MS`.
   */
  #endGracefully(): void {
    this.#close()
    this.#sender.buffer.flush()
    this.#socket.end()
    const timer = setTimeout(() => this.#socket.destroy(), LINGER_MS)
    timer.unref()
    this.#socket.once('close', () => clearTimeout(timer))
  }

  /** Aborts the remaining calls and closes the connection when the shutdown timeout expires. */
  terminate(): void {
    for (const stream of this.#streams.values()) stream.terminate(CLOSING)
    this.#sender.buffer.flush()
    this.#close()
    // The server destroys the socket later. Doing so now could reset the connection, and Windows would
    // then discard the statuses that the client has not read yet.
    this.#socket.end()
  }

  /** Closes the connection immediately. */
  destroy(): void {
    this.#close()
    this.#socket.destroy()
  }

  #close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const stream of this.#streams.values()) stream.cancel()
    this.#onClose()
  }

  /** Called periodically: sends keepalive pings and enforces the keepalive and idle timeouts. */
  checkTimeouts(now: number): void {
    switch (this.#keepalive.due(now, this.#streams.size === 0)) {
      case 'ping':
        return this.#sender.buffer.frame(FrameType.PING, 0, 0, KEEPALIVE_PING)
      case 'go-away':
        return this.goAway()
      case 'destroy':
        return this.destroy()
      case 'nothing':
    }
  }
}

/** Whether the request has no body despite a non-zero content-length. */
function isContentMissing(endsStream: boolean, { contentLength }: RequestHead): boolean {
  return endsStream && contentLength !== null && contentLength > 0
}
