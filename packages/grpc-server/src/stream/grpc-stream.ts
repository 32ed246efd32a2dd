/** One gRPC call on an HTTP/2 stream. */
import { bindContext } from '@coracle/raft-core/internal'
import { ErrorCode } from '../http2/frames.ts'
import type { Http2Stream, StreamConnection } from './http2-stream.ts'
import { ReceiveWindow } from './receive-window.ts'
import type { RequestHead } from './request-head.ts'
import { SendQueue } from './send-queue.ts'
import { checkFunction, checkMessage, checkStatus } from '../grpc/arguments.ts'
import type { DuplexCall, Handler, Receiver } from '../grpc/call.ts'
import {
  isCompressed,
  MessageReader,
  messageLength,
  PREFIX_BYTES,
  viewOf,
} from '../grpc/message-reader.ts'
import { decodeBinary } from '../grpc/metadata.ts'
import type { OutgoingMessage } from '../grpc/outgoing-message.ts'
import { Code, GrpcError, type Status, statusOf } from '../grpc/status.ts'

/** The connection interface used by gRPC calls. */
export interface GrpcConnection extends StreamConnection {
  readonly peer: string
  readonly commonName: string | undefined
  readonly maxMessageBytes: number
  /** Sends a unary response and its trailers together. Returns false if blocked by flow control. */
  sendUnary(stream: GrpcStream, message: OutgoingMessage): boolean
  /** Sends one message immediately; false if it must be queued. */
  sendMessage(stream: GrpcStream, message: OutgoingMessage): boolean
  /** Ends the stream with trailers immediately. */
  sendTrailers(stream: GrpcStream, status: Status | null): void
}

export class GrpcStream implements DuplexCall, Http2Stream {
  readonly id: number
  readonly head: RequestHead
  readonly deadline: number | null
  cancelled = false
  requestBytes = 0
  readonly received: ReceiveWindow
  sendWindow: number
  hasSentHeaders = false
  answeredAt: number | null = null
  isHalfClosed = false
  isClosed = false
  readonly #connection: GrpcConnection
  readonly #handler: Handler
  #reader: MessageReader | null = null
  #request: Uint8Array | null = null
  #queue: SendQueue | null = null
  /** The status to send after the queue has drained; undefined while the call is running. */
  #end: Status | null | undefined
  #receiver: Receiver | null = null
  #isPaused = false
  #undelivered: Uint8Array[] | null = null
  #undeliveredBytes = 0
  #isDeliveringHeld = false
  #isEndDelivered = false
  #isBackpressured = false
  #onRoom: (() => void) | null = null
  #onCancelled: (() => void)[] | null = null
  #closeListeners: (() => void)[] | null = null

  constructor(
    id: number,
    head: RequestHead,
    handler: Handler,
    connection: GrpcConnection,
    sendWindow: number,
  ) {
    this.id = id
    this.head = head
    this.#handler = handler
    this.#connection = connection
    this.sendWindow = sendWindow
    this.received = new ReceiveWindow(connection.windowBytes, head.contentLength)
    this.deadline = head.timeoutMs === null ? null : performance.now() + head.timeoutMs
  }

  get path(): string {
    return this.head.path
  }

  get peer(): string {
    return this.#connection.peer
  }

  get commonName(): string | undefined {
    return this.#connection.commonName
  }

  metadata(name: string): string | undefined {
    return this.head.metadata.get(name)
  }

  binaryMetadata(name: string): Uint8Array | undefined {
    const value = this.head.metadata.get(name)
    return value === undefined ? undefined : decodeBinary(value)
  }

  allMetadata(): readonly (readonly [name: string, value: string])[] {
    return this.head.metadata.entries()
  }

  onCancelled(listener: () => void): void {
    if (this.cancelled) queueMicrotask(listener)
    else if (!this.isClosed) (this.#onCancelled ??= []).push(bindContext(listener))
  }

  onceOver(listener: () => void): void {
    if (this.isClosed) queueMicrotask(listener)
    else (this.#closeListeners ??= []).push(bindContext(listener))
  }

  /** Starts a bidirectional handler immediately. Other handlers wait for the complete request. */
  open(): void {
    if (this.#handler.kind === 'duplex') this.#run(() => this.#start())
  }

  #start(): void {
    const handler = this.#handler
    if (handler.kind === 'duplex') this.#failOnRejection(handler.handle(this))
    else if (handler.kind === 'server-stream')
      this.#failOnRejection(handler.handle(this.#request as Uint8Array, this))
    else this.#handleResponse(handler.handle(this.#request as Uint8Array, this))
    this.#request = null
  }

  #handleResponse(answer: OutgoingMessage | Promise<OutgoingMessage>): void {
    if (!isPromise(answer)) return this.#respond(answer)
    answer.then(
      (message) => this.#run(() => this.#respond(message)),
      (error: unknown) => this.#fail(error),
    )
  }

  #failOnRejection(done: void | Promise<void>): void {
    if (isPromise(done)) done.then(undefined, (error: unknown) => this.#fail(error))
  }

  #respond(message: OutgoingMessage): void {
    if (this.isClosed || this.#end !== undefined) return
    checkMessage(message)
    if (this.#connection.sendUnary(this, message)) return
    this.write(message)
    this.end()
  }

  #run(step: () => void): void {
    try {
      step()
    } catch (error) {
      this.#fail(error)
    }
  }

  #fail(error: unknown): void {
    this.end(statusOf(error))
  }

  /**
   * Handles a DATA payload. The window is replenished even mid-message so that the client cannot
   * stall. Memory is bounded by the message size limit.
   */
  takeData(bytes: Uint8Array, start: number, end: number): void {
    if (this.isClosed) return
    try {
      this.#read(bytes, start, end)
    } catch (error) {
      this.#fail(error)
    }
  }

  #read(bytes: Uint8Array, start: number, end: number): void {
    const { maxMessageBytes } = this.#connection
    // Fast path for a frame that contains exactly one uncompressed message.
    const isWhole = this.#reader === null && end - start >= PREFIX_BYTES
    if (isWhole && !isCompressed(bytes, start)) {
      const length = messageLength(bytes, start, maxMessageBytes)
      if (end - start === PREFIX_BYTES + length)
        return this.#take(viewOf(bytes, start + PREFIX_BYTES, end))
    }
    this.#reader ??= new MessageReader(
      maxMessageBytes,
      (room) => this.#connection.reserveBuffer(room),
      this.head.isGzip,
    )
    this.#reader.read(bytes, start, end, (message) => this.#take(message))
  }

  #take(message: Uint8Array): void {
    if (this.isClosed) return
    if (this.#handler.kind === 'duplex') return this.#deliver(message)
    if (this.#request !== null)
      throw new GrpcError(Code.INTERNAL, 'grpc: expected one request message, received more')
    this.#request = message
    this.requestBytes = message.length
  }

  #deliver(message: Uint8Array): void {
    if (!this.#isPaused) return this.#receiver?.message(message)
    if (!this.#connection.reserveBuffer(message.length))
      throw new GrpcError(
        Code.RESOURCE_EXHAUSTED,
        'grpc: connection receive buffer exhausted by undelivered messages',
      )
    this.#undeliveredBytes += message.length
    ;(this.#undelivered ??= []).push(message)
  }

  credit(): void {
    if (this.#isPaused || this.isHalfClosed) return
    const credit = this.received.credit()
    if (credit > 0) this.#connection.sendWindowUpdate(this, credit)
  }

  halfClose(): void {
    this.isHalfClosed = true
    if (this.isClosed) return
    const isTruncated = this.#reader !== null && !this.#reader.isAtBoundary
    if (isTruncated) this.end({ code: Code.INTERNAL, message: 'unexpected EOF' })
    else if (this.#handler.kind === 'duplex') this.#deliverEnd()
    else if (this.#request !== null) this.#run(() => this.#start())
    else
      this.end({
        code: Code.INTERNAL,
        message: 'grpc: expected one request message, received none',
      })
  }

  #deliverEnd(): void {
    if (this.#isPaused || this.#isEndDelivered) return
    this.#isEndDelivered = true
    this.#run(() => this.#receiver?.end())
  }

  receive(receiver: Receiver): void {
    if (typeof receiver?.message !== 'function' || typeof receiver.end !== 'function')
      throw new TypeError('a receiver must have the methods message and end')
    this.#receiver = {
      message: bindContext((message) => receiver.message(message)),
      end: bindContext(() => receiver.end()),
    }
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    // Re-entrant call from the receiver. The outer loop will continue delivery.
    if (this.#isDeliveringHeld) return
    this.#isDeliveringHeld = true
    this.#run(() => this.#deliverHeld())
    this.#isDeliveringHeld = false
    if (this.isClosed || this.#isPaused) return
    this.credit()
    if (this.isHalfClosed) this.#deliverEnd()
  }

  /** Delivers messages buffered while paused. Stops if the receiver pauses again. */
  #deliverHeld(): void {
    const undelivered = this.#undelivered ?? []
    let delivered = 0
    while (delivered < undelivered.length && !this.#isPaused && !this.isClosed) {
      const message = undelivered[delivered] as Uint8Array
      delivered += 1
      this.#undeliveredBytes -= message.length
      this.#connection.reserveBuffer(-message.length)
      this.#receiver?.message(message)
    }
    undelivered.splice(0, delivered)
  }

  get queuedBytes(): number {
    return this.#queue?.bytes ?? 0
  }

  write(message: OutgoingMessage, onSent?: () => void): boolean {
    if (this.isClosed || this.cancelled || this.#end !== undefined) return true
    checkMessage(message)
    if (onSent !== undefined) checkFunction('onSent', onSent)
    if (this.#connection.sendMessage(this, message)) {
      onSent?.()
      return true
    }
    const queue = (this.#queue ??= new SendQueue())
    queue.push(message, onSent && bindContext(onSent))
    this.#connection.scheduleSend(this)
    if (queue.bytes < this.#connection.maxQueuedBytes) return true
    this.#isBackpressured = true
    return false
  }

  onRoom(listener: () => void): void {
    checkFunction('listener', listener)
    this.#onRoom = bindContext(listener)
  }

  end(status?: Status): void {
    if (this.isClosed || this.cancelled || this.#end !== undefined) return
    if (status !== undefined && status !== null) checkStatus('status', status)
    this.#end = status ?? null
    if (this.queuedBytes === 0) this.#connection.sendTrailers(this, this.#end)
  }

  /** The send queue, which the connection drains. */
  get queue(): SendQueue | null {
    return this.#queue
  }

  afterSending(sent: readonly (() => void)[]): void {
    for (const notify of sent) notify()
    if (this.isClosed) return
    const left = this.queuedBytes
    if (left === 0 && this.#end !== undefined) this.#connection.sendTrailers(this, this.#end)
    else if (this.#isBackpressured && left <= this.#connection.maxQueuedBytes / 2) {
      this.#isBackpressured = false
      this.#onRoom?.()
    }
  }

  /**
   * Handles deadline expiry. Clients interpret a CANCEL after the deadline as DEADLINE_EXCEEDED.
   */
  expire(status: Status): void {
    if (this.#queue?.isWithinMessage === true) this.abort(ErrorCode.CANCEL)
    else this.#cancelWith(status)
  }

  /**
   * Aborts the call at shutdown. Avoids sending CANCEL, which clients do not retry. They treat the
   * closed connection as UNAVAILABLE instead.
   */
  terminate(status: Status): void {
    if (this.#queue?.isWithinMessage === true) this.cancel()
    else this.#cancelWith(status)
  }

  /**
   * Cancels the call with a status. Only valid at a message boundary, because trailers after a
   * partial message are a protocol error.
   */
  #cancelWith(status: Status): void {
    if (this.isClosed) return
    this.cancelled = true
    this.#notify(this.#onCancelled)
    this.#connection.sendTrailers(this, status)
  }

  cancel(): void {
    if (this.isClosed) return
    this.cancelled = true
    this.#notify(this.#onCancelled)
    this.close()
  }

  abort(code: number): void {
    if (this.isClosed) return
    this.#connection.sendReset(this, code)
    this.cancel()
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    const held = (this.#reader?.heldBytes ?? 0) + this.#undeliveredBytes
    if (held > 0) this.#connection.reserveBuffer(-held)
    this.#reader = null
    this.#undelivered = null
    this.#queue = null
    this.#connection.remove(this)
    this.#notify(this.#closeListeners)
  }

  /** Calls the listeners, isolating the connection from any exceptions they throw. */
  #notify(listeners: (() => void)[] | null): void {
    for (const listener of listeners ?? []) this.#run(listener)
  }
}

/** Accepts any thenable, including third-party and cross-realm promises. */
function isPromise(value: unknown): value is Promise<unknown> {
  return typeof value === 'object' && value !== null && 'then' in value
}
