/** One HTTP request and its response on an HTTP/2 stream. */
import { viewOf } from '../grpc/message-reader.ts'
import { ErrorCode } from '../http2/frames.ts'
import type { Identity } from '../identity.ts'
import type { Http2Stream, StreamConnection } from './http2-stream.ts'
import { ReceiveWindow } from './receive-window.ts'
import type { HttpHead, RequestHead } from './request-head.ts'
import type { PendingData, PayloadSink } from './send-queue.ts'
import type { HttpHandler } from './http-exchange.ts'
import { Http2Request } from './http-request.ts'
import { type Fields, Http2Response } from './http-response.ts'

/** The connection interface used by HTTP requests. */
export interface HttpConnection extends StreamConnection, Identity {
  readonly isSecure: boolean
  /** Sends the response headers. Set `endsStream` if the response has no body. */
  sendHead(stream: HttpStream, fields: Fields, endsStream: boolean): void
  /** Ends the response after its body. */
  sendBodyEnd(stream: HttpStream): void
}

export class HttpStream implements Http2Stream {
  readonly id: number
  readonly received: ReceiveWindow
  /** Request timeouts are left to the handler. */
  readonly deadline = null
  sendWindow: number
  /** The response HEADERS are always sent before anything is queued. */
  readonly hasSentHeaders = true
  answeredAt: number | null = null
  isHalfClosed = false
  isClosed = false
  /** The chunk being sent. Later chunks are buffered by the response's writable stream. */
  queue: Chunk | null = null
  readonly #connection: HttpConnection
  readonly #request: Http2Request
  readonly #response: Http2Response
  /** Whether the handler is ready for more body data. */
  #isReading = true
  /** Receive buffer reserved for the body. */
  #reservedBytes = 0

  constructor(
    id: number,
    head: RequestHead,
    http: HttpHead,
    connection: HttpConnection,
    sendWindow: number,
  ) {
    this.id = id
    this.#connection = connection
    this.sendWindow = sendWindow
    this.received = new ReceiveWindow(connection.windowBytes, head.contentLength)
    this.#request = new Http2Request(head.path, http, {
      isSecure: connection.isSecure,
      caller: connection,
      more: () => this.#readMore(),
    })
    this.#response = new Http2Response(
      {
        head: (fields, endsStream) => connection.sendHead(this, fields, endsStream),
        piece: (bytes, onSent) => {
          this.queue = new Chunk(bytes, onSent)
          connection.scheduleSend(this)
        },
        end: () => connection.sendBodyEnd(this),
        destroyed: () => this.abort(ErrorCode.INTERNAL_ERROR),
      },
      { isHead: http.method === 'HEAD', highWaterMark: connection.maxQueuedBytes },
    )
  }

  open(handler: HttpHandler): void {
    // Always respond to `Expect: 100-continue` immediately.
    if (this.#request.headers.expect?.toLowerCase() === '100-continue')
      this.#connection.sendHead(this, [[':status', '100']], false)
    this.#run(() => handler(this.#request, this.#response))
  }

  /** Runs handler code. An exception resets only this stream, not the connection. */
  #run(step: () => void): void {
    try {
      step()
    } catch {
      this.abort(ErrorCode.INTERNAL_ERROR)
    }
  }

  takeData(bytes: Uint8Array, start: number, end: number): void {
    if (this.isClosed || this.#request.destroyed) return
    this.#run(() => {
      this.#isReading = this.#request.push(viewOf(bytes, start, end))
    })
    if (!this.#updateReservation()) this.abort(ErrorCode.ENHANCE_YOUR_CALM)
  }

  /**
   * Resizes the receive buffer reservation to match the unread body. Returns false if the limit is
   * exceeded.
   */
  #updateReservation(): boolean {
    if (this.isClosed) return true
    const { readableLength } = this.#request
    if (!this.#connection.reserveBuffer(readableLength - this.#reservedBytes)) return false
    this.#reservedBytes = readableLength
    return true
  }

  #readMore(): void {
    this.#isReading = true
    this.#updateReservation()
    this.credit()
  }

  credit(): void {
    if (!this.#isReading || this.isHalfClosed || this.isClosed || this.#request.destroyed) return
    const credit = this.received.credit()
    if (credit > 0) this.#connection.sendWindowUpdate(this, credit)
  }

  halfClose(): void {
    this.isHalfClosed = true
    if (!this.isClosed) this.#run(() => this.#request.push(null))
  }

  get queuedBytes(): number {
    return this.queue?.bytes ?? 0
  }

  afterSending(sent: readonly (() => void)[]): void {
    if (sent.length === 0) return
    this.queue = null
    for (const notify of sent) notify()
  }

  expire(): void {
    this.abort(ErrorCode.CANCEL)
  }

  terminate(): void {
    this.abort(ErrorCode.CANCEL)
  }

  abort(code: number): void {
    if (this.isClosed) return
    this.#connection.sendReset(this, code)
    this.cancel()
  }

  cancel(): void {
    this.#release(new Error('the request was aborted by the client, or its connection closed'))
  }

  close(): void {
    this.#release()
  }

  /** Releases all resources. If there is no error, the response is left to finish normally. */
  #release(error?: Error): void {
    if (this.isClosed) return
    this.isClosed = true
    this.queue = null
    this.#connection.reserveBuffer(-this.#reservedBytes)
    this.#connection.remove(this)
    this.#request.destroy(error)
    if (error !== undefined) this.#response.destroy()
  }
}

class Chunk implements PendingData {
  readonly isRepeatable = false
  readonly #onSent: () => void
  #left: Uint8Array

  constructor(bytes: Uint8Array, onSent: () => void) {
    this.#left = bytes
    this.#onSent = onSent
  }

  get bytes(): number {
    return this.#left.length
  }

  prepare(): void {}

  take(bytes: number, sink: PayloadSink): readonly (() => void)[] {
    sink.bytes(this.#left.subarray(0, bytes))
    this.#left = this.#left.subarray(bytes)
    return this.#left.length === 0 ? [this.#onSent] : []
  }
}
