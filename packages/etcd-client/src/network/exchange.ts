/** One gRPC call on one HTTP/2 stream. */
import { type ClientHttp2Stream, constants, type IncomingHttpHeaders } from 'node:http2'
import { Code } from '@coracle/etcd-protocol'
import { canceled, EtcdError } from '@coracle/etcd-protocol/errors'
import { NotSentError, type PendingCall, type Stream } from '../call/carrier.ts'
import type { Method } from '../call/methods.ts'
import { reasonOf } from './dial.ts'
import { Deframer, framed, type Split } from './framing.ts'
import { type Status, statusOfHeaders, statusOfTrailers } from './status.ts'

export interface ExchangeOwner {
  readonly endpoint: string
  responded(exchange: Exchange): void
  finished(exchange: Exchange): void
}

export abstract class Exchange {
  readonly id: number
  /** Whether the stream stays open until the client closes it. */
  abstract readonly isLongLived: boolean
  protected readonly stream: ClientHttp2Stream
  readonly #method: Method
  readonly #owner: ExchangeOwner
  readonly #deframer: Deframer
  #status: Status
  /** Whether response headers have been received. */
  #isAnswered = false
  #isFinished = false

  constructor(
    stream: ClientHttp2Stream,
    method: Method,
    owner: ExchangeOwner,
    split: Split | null = null,
  ) {
    this.id = stream.id ?? 0
    this.#deframer = new Deframer(split)
    this.stream = stream
    this.#method = method
    this.#owner = owner
    const end = (error?: Error): void => this.#end(error)
    stream.on('response', (headers) => {
      this.#isAnswered = true
      owner.responded(this)
      this.#status = statusOfHeaders(headers, owner.endpoint)
      if (this.#status !== undefined) this.finish(this.#status)
    })
    // Trailers can arrive before a paused stream's buffered data is read, so defer the status until
    // the stream ends.
    stream.on('trailers', (trailers: IncomingHttpHeaders) => {
      this.#status = statusOfTrailers(trailers)
    })
    stream.on('data', (chunk: Buffer) => this.#read(chunk))
    stream.on('end', end).on('error', end).on('close', end)
  }

  cancel(): void {
    this.finish(canceled)
  }

  /** Completes the RPC. Subsequent calls are no-ops. */
  finish(error: EtcdError | null): void {
    if (this.#isFinished) return
    this.#isFinished = true
    const { stream } = this
    // Drain the stream so that Node can free it.
    stream.resume()
    if (!stream.closed && (error !== null || !stream.writableEnded))
      setImmediate(() => stream.close(constants.NGHTTP2_CANCEL))
    this.settle(error)
    this.#owner.finished(this)
  }

  protected abstract receive(message: object): void

  protected abstract settle(error: EtcdError | null): void

  #read(chunk: Buffer): void {
    if (this.#isFinished) return
    try {
      for (const bytes of this.#deframer.push(chunk))
        this.receive(this.#method.responses.decode(bytes))
    } catch (error) {
      this.finish(
        new EtcdError(
          Code.INTERNAL,
          `malformed response from ${this.#owner.endpoint}: ${reasonOf(error)}`,
        ),
      )
    }
  }

  #end(error: NodeJS.ErrnoException | undefined): void {
    if (this.#isFinished) return
    const { endpoint } = this.#owner
    const { readableEnded, rstCode, session } = this.stream
    if (this.#status) return this.finish(this.#status)
    if (this.#status === null && readableEnded && !this.#deframer.isInsideMessage)
      return this.finish(null)
    // After a session error, `rstCode` is the GOAWAY code and does not prove that this stream was
    // refused.
    const isOfSession = session?.destroyed === true || error?.code === 'ERR_HTTP2_SESSION_ERROR'
    if (rstCode === constants.NGHTTP2_REFUSED_STREAM && !this.#isAnswered && !isOfSession)
      return this.finish(new NotSentError(`${endpoint} refused the stream`))
    const reason = error === undefined ? 'the response is incomplete' : reasonOf(error)
    this.finish(new EtcdError(Code.UNAVAILABLE, `lost the connection to ${endpoint}: ${reason}`))
  }
}

/**
 * An RPC with one request and one response. A bidirectional stream is half-closed only after the
 * response arrives, because etcd's gRPC proxy treats a half-close as cancellation.
 */
export class UnaryExchange extends Exchange implements PendingCall {
  readonly isLongLived = false
  readonly response: Promise<object>
  readonly #isDuplex: boolean
  #message: object | null = null
  #resolve!: (message: object) => void
  #reject!: (error: EtcdError) => void

  constructor(
    stream: ClientHttp2Stream,
    method: Method,
    owner: ExchangeOwner,
    request: Uint8Array,
  ) {
    super(stream, method, owner)
    this.response = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
    this.#isDuplex = method.kind === 'duplex'
    if (this.#isDuplex) stream.write(framed(request))
    else stream.end(framed(request))
  }

  protected receive(message: object): void {
    this.#message = message
    if (this.#isDuplex) this.stream.end()
  }

  protected settle(error: EtcdError | null): void {
    if (this.#message !== null && (error === null || this.#isDuplex)) this.#resolve(this.#message)
    else this.#reject(error ?? new EtcdError(Code.UNAVAILABLE, 'the response has no message'))
  }
}

const MAX_UNSENT_BYTES = 16 << 20

export class StreamExchange extends Exchange implements Stream {
  readonly isLongLived: boolean
  /** Holds at most one chunk's messages, because the stream is paused until they are consumed. */
  readonly #messages: object[] = []
  #result: Status
  #wake = (): void => {}

  constructor(
    stream: ClientHttp2Stream,
    method: Method,
    owner: ExchangeOwner,
    split: Split | null,
  ) {
    super(stream, method, owner, split)
    this.isLongLived = method.kind === 'duplex'
  }

  send(request: Uint8Array): void {
    const { stream } = this
    if (this.#result !== undefined || !stream.writable) return
    if (stream.writableLength > MAX_UNSENT_BYTES)
      this.finish(
        new EtcdError(
          Code.RESOURCE_EXHAUSTED,
          `over ${MAX_UNSENT_BYTES} bytes of requests are unsent`,
        ),
      )
    else if (this.isLongLived) stream.write(framed(request))
    else stream.end(framed(request))
  }

  async next(): Promise<object | null> {
    while (this.#messages.length === 0) {
      if (this.#result === null) return null
      if (this.#result !== undefined) throw this.#result
      await new Promise<void>((resolve) => {
        this.#wake = resolve
        this.stream.resume()
      })
    }
    return this.#messages.shift() ?? null
  }

  protected receive(message: object): void {
    this.#messages.push(message)
    this.stream.pause()
    this.#wake()
  }

  protected settle(error: EtcdError | null): void {
    this.#result = error
    this.#wake()
  }
}
