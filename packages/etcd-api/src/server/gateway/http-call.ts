/** JSON transport over HTTP/1.1 and HTTP/2. */
import { StringDecoder } from 'node:string_decoder'
import type { HttpRequest, HttpResponse } from '@coracle/grpc-server'
import { identifyCaller } from '@coracle/grpc-server/internal'
import type { Call, Receiver } from '../../services/call/call.ts'
import { CONSOLE_CERTIFICATE, CONSOLE_REMOTE } from '../../services/logs/call-record.ts'
import type { EtcdError } from '../../protocol/errors.ts'
import { errorBody, errorLine, toHttpStatus } from './http-errors.ts'
import type { JsonCodec } from './json-codec.ts'
import { JsonRequests, type TextCall } from './json-requests.ts'

/** An HTTP request with its response. */
export interface Exchange {
  readonly request: HttpRequest
  readonly response: HttpResponse
}

const HEADERS = {
  'Content-Type': 'application/json',
  'Grpc-Metadata-Content-Type': 'application/grpc',
}

/** Responds with a single message. */
export function sendMessage({ response }: Exchange, json: string): void {
  send(response, 200, json)
}

/** Sends an error response, or a final error line if streaming has started. */
export function sendError({ response }: Exchange, error: EtcdError): void {
  if (response.headersSent) response.end(`${errorLine(error)}\n`)
  else {
    const status = toHttpStatus(error)
    if (status === 401) response.setHeader('WWW-Authenticate', visible(error.message))
    send(response, status, errorBody(error))
  }
}

function send(response: HttpResponse, status: number, json: string): void {
  response.writeHead(status, { ...HEADERS, 'Content-Length': Buffer.byteLength(json) }).end(json)
}

/** Sends a stream message. Returns false if the write buffer is full. */
export function sendLine({ response }: Exchange, json: string, taken?: () => void): boolean {
  if (!response.headersSent) response.writeHead(200, HEADERS)
  return response.write(`{"result":${json}}\n`, () => taken?.())
}

function visible(text: string): string {
  return text.replaceAll(/[^\x20-\x7e]/g, '?')
}

/**
 * Reads gRPC metadata from HTTP headers. Keys have the `grpc-metadata-` prefix, which is optional
 * for `authorization`.
 */
export function readMetadata({ headers }: HttpRequest, name: string): string | undefined {
  const unprefixed = name === 'authorization' ? headers[name] : undefined
  const value = unprefixed ?? headers[`grpc-metadata-${name}`]
  return Array.isArray(value) ? value[0] : value
}

/**
 * Builds call metadata with the address and certificate name of a web console user. The console
 * calls the server in-process, so without this metadata the request logs could not identify the
 * user.
 */
export function toConsoleMetadata(request: HttpRequest): Record<string, string> {
  const { peer, commonName = '' } = identifyCaller(request)
  return {
    [CONSOLE_REMOTE]: peer,
    [CONSOLE_CERTIFICATE]: Buffer.from(commonName).toString('base64'),
  }
}

/**
 * Adapts an HTTP request to `Call`. As in etcd, client certificates do not authenticate gateway
 * calls.
 */
export class HttpCall implements Call {
  readonly commonName = undefined
  requestBytes = 0
  readonly exchange: Exchange
  #isOver = false
  #isWithinMessage = false

  constructor(exchange: Exchange) {
    this.exchange = exchange
    exchange.response.once('close', () => {
      this.#isOver = true
    })
  }

  get peer(): string {
    return identifyCaller(this.exchange.request).peer
  }

  get loggedName(): string | undefined {
    return identifyCaller(this.exchange.request).commonName
  }

  get cancelled(): boolean {
    return this.#isOver
  }

  metadata(name: string): string | undefined {
    return readMetadata(this.exchange.request, name)
  }

  onceOver(listener: () => void): void {
    if (this.#isOver) queueMicrotask(listener)
    else this.exchange.response.once('close', listener)
  }

  /** Sends the headers for a large response whose body will be written in chunks. */
  beginMessage(): void {
    this.#isWithinMessage = true
    this.exchange.response.writeHead(200, HEADERS)
  }

  /**
   * Fails the call. If a message is partially sent, destroys the connection so that the client
   * detects the truncation.
   */
  fail(error: EtcdError): void {
    const { response } = this.exchange
    this.#isOver = true
    if (response.writableEnded || response.destroyed) return
    if (this.#isWithinMessage) response.destroy()
    else sendError(this.exchange, error)
  }
}

/**
 * A bidirectional stream over HTTP. The request body is a sequence of JSON objects, and the
 * response is newline-delimited JSON. Ending the request body half-closes the stream.
 */
export class HttpDuplexCall extends HttpCall implements TextCall {
  readonly #codec: JsonCodec
  #hasEnded = false

  constructor(exchange: Exchange, codec: JsonCodec) {
    super(exchange)
    this.#codec = codec
  }

  get hasEnded(): boolean {
    return this.#hasEnded || this.cancelled
  }

  receive(receiver: Receiver<object>): void {
    const { request } = this.exchange
    const text = new StringDecoder('utf8')
    const requests = new JsonRequests(this, this.#codec, receiver)
    request.on('data', (chunk: Uint8Array) => requests.push(text.write(Buffer.from(chunk))))
    request.once('end', () => requests.finish())
    // Safe to ignore: a truncated body closes the connection, which ends the call.
    request.on('error', () => {})
  }

  pause(): void {
    this.exchange.request.pause()
  }

  resume(): void {
    this.exchange.request.resume()
  }

  write(message: object, taken?: () => void): boolean {
    if (this.hasEnded) return true
    return sendLine(this.exchange, this.#codec.encode(message), taken)
  }

  onRoom(listener: () => void): void {
    this.exchange.response.on('drain', listener)
  }

  end(error?: EtcdError): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    if (error !== undefined) return sendError(this.exchange, error)
    if (!this.exchange.response.headersSent) this.exchange.response.writeHead(200, HEADERS)
    this.exchange.response.end()
  }
}
