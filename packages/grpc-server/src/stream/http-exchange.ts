/**
 * Requests over HTTP/2 that are not gRPC, and their responses. The interfaces are the common part
 * of `IncomingMessage` and `ServerResponse` in node:http, so that one handler serves both versions.
 */
import type { IncomingHttpHeaders, OutgoingHttpHeader, OutgoingHttpHeaders } from 'node:http'
import type { Readable, Writable } from 'node:stream'

/**
 * A readable stream of the body. It is destroyed with an error if the client aborts the request.
 */
export interface HttpRequest extends Readable {
  readonly method?: string | undefined
  readonly url?: string | undefined
  /**
   * Names are in lower case. `host` is the `:authority` pseudo-header field of HTTP/2, if present.
   */
  readonly headers: IncomingHttpHeaders
  /** Has `encrypted: true`, like sockets of `node:tls`, if the connection uses TLS. */
  readonly socket?: object
}

/**
 * A writable stream of the body. It closes when everything is sent, or when the request is aborted.
 */
export interface HttpResponse extends Writable {
  /** `writeHead` was called, or the first part of the body was written. */
  readonly headersSent: boolean
  setHeader(name: string, value: OutgoingHttpHeader): unknown
  writeHead(status: number, headers?: OutgoingHttpHeaders): this
}

export type HttpHandler = (request: HttpRequest, response: HttpResponse) => void
