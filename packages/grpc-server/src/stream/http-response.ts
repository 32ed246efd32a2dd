/** An HTTP response sent over HTTP/2. */
import {
  type OutgoingHttpHeader,
  type OutgoingHttpHeaders,
  validateHeaderName,
  validateHeaderValue,
} from 'node:http'
import { Writable } from 'node:stream'
import type { HttpResponse } from './http-exchange.ts'

export type Fields = readonly (readonly [name: string, value: string])[]

/** The stream that sends the response. */
export interface ResponseSink {
  head(fields: Fields, endsStream: boolean): void
  /** Sends a body chunk, subject to flow control, and calls `onSent` once it is fully sent. */
  piece(bytes: Uint8Array, onSent: () => void): void
  end(): void
  /** Called when the response is destroyed. If the stream is still open, the handler aborted it. */
  destroyed(): void
}

/** Connection-specific fields, which are malformed in HTTP/2 (RFC 9113, section 8.2.2). */
const CONNECTION_FIELDS: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
])

export class Http2Response extends Writable implements HttpResponse {
  headersSent = false
  readonly #sink: ResponseSink
  readonly #isHead: boolean
  readonly #headers = new Map<string, OutgoingHttpHeader>()
  #status = 200
  #isHeadSent = false

  constructor(sink: ResponseSink, options: { isHead: boolean; highWaterMark: number }) {
    super({ highWaterMark: options.highWaterMark })
    this.#sink = sink
    this.#isHead = options.isHead
    // Prevent an unhandled `error` event if the request is aborted.
    this.on('error', () => {})
  }

  setHeader(name: string, value: OutgoingHttpHeader): this {
    if (this.headersSent) throw new Error('cannot set a header: the headers have been sent')
    validateHeaderName(name)
    for (const each of [value].flat()) validateHeaderValue(name, String(each))
    this.#headers.set(name.toLowerCase(), value)
    return this
  }

  writeHead(status: number, headers: OutgoingHttpHeaders = {}): this {
    for (const [name, value] of Object.entries(headers))
      if (value !== undefined) this.setHeader(name, value)
    this.#status = status
    this.headersSent = true
    return this
  }

  override _write(bytes: Uint8Array, _encoding: string, onSent: () => void): void {
    if (!this.#hasBody) return onSent()
    this.#begin(false)
    if (bytes.length === 0) onSent()
    else this.#sink.piece(bytes, onSent)
  }

  override _final(done: () => void): void {
    if (this.#isHeadSent) this.#sink.end()
    else this.#begin(true)
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#sink.destroyed()
    done(error)
  }

  get #hasBody(): boolean {
    return !this.#isHead && this.#status !== 204 && this.#status !== 304
  }

  #begin(endsStream: boolean): void {
    if (this.#isHeadSent) return
    this.#isHeadSent = true
    this.headersSent = true
    this.#sink.head(this.#fields(), endsStream)
  }

  #fields(): Fields {
    const fields: [string, string][] = [[':status', String(this.#status)]]
    if (!this.#headers.has('date')) fields.push(['date', new Date().toUTCString()])
    for (const [name, value] of this.#headers)
      if (!CONNECTION_FIELDS.has(name))
        for (const each of [value].flat()) fields.push([name, String(each)])
    return fields
  }
}
