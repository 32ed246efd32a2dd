/**
 * Request and response types for non-gRPC HTTP/2 traffic. They are subsets of node:http's
 * `IncomingMessage` and `ServerResponse`, so one handler can serve both HTTP/1.1 and HTTP/2.
 */
import type { IncomingHttpHeaders, OutgoingHttpHeader, OutgoingHttpHeaders } from 'node:http'
import type { Readable, Writable } from 'node:stream'

/**
 * A readable stream of the body. It is destroyed with an error if the client aborts the request.
 */
export interface HttpRequest extends Readable {
  readonly method?: string | undefined
  readonly url?: string | undefined
  /** Request headers with lowercase names. `host` is taken from `:authority`, if present. */
  readonly headers: IncomingHttpHeaders
  /** The underlying socket. As in `node:tls`, it has `encrypted: true` on TLS connections. */
  readonly socket?: object
}

/**
 * A writable stream of the body. It closes when everything is sent, or when the request is aborted.
 */
export interface HttpResponse extends Writable {
  /** True once `writeHead` has been called or body data has been written. */
  readonly headersSent: boolean
  setHeader(name: string, value: OutgoingHttpHeader): unknown
  writeHead(status: number, headers?: OutgoingHttpHeaders): this
}

export type HttpHandler = (request: HttpRequest, response: HttpResponse) => void
