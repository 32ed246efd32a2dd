/** JSON transport over WebSockets. */
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { identifyCaller } from '@coracle/grpc-server/internal'
import type { WebSocket } from 'ws'
import type { Receiver } from '../../services/call/call.ts'
import type { EtcdError } from '../../protocol/errors.ts'
import type { LongResponse } from '../../protocol/long-response.ts'
import { readMetadata } from './http-call.ts'
import { errorBody, errorLine } from './http-errors.ts'
import type { JsonCodec } from './json-codec.ts'
import { JsonRequests, type TextCall } from './json-requests.ts'

/** An open WebSocket with its upgrade request. */
export interface OpenWebSocket {
  readonly request: IncomingMessage
  readonly socket: Duplex
  readonly webSocket: WebSocket
}

/** The close code after a completed call (RFC 6455, 7.4.1). */
export const NORMAL_CLOSURE = 1_000
/** The close code when the server stops. */
const GOING_AWAY = 1_001

/**
 * An RPC over a WebSocket. Each WebSocket carries a single call, and closing it ends the call in
 * both directions. As in etcd, a JSON request may span several WebSocket messages.
 */
export class WebSocketCall implements TextCall {
  readonly commonName = undefined
  requestBytes = 0
  readonly #open: OpenWebSocket
  readonly #codec: JsonCodec
  readonly #listeners: (() => void)[] = []
  #hasResponded = false
  /** Whether a fragmented message is being sent. */
  #isFragmented = false
  #isOver = false

  constructor(open: OpenWebSocket, codec: JsonCodec) {
    this.#open = open
    this.#codec = codec
    open.webSocket.once('close', () => this.#finish())
  }

  get peer(): string {
    return identifyCaller(this.#open.request).peer
  }

  get loggedName(): string | undefined {
    return identifyCaller(this.#open.request).commonName
  }

  get cancelled(): boolean {
    return this.#isOver
  }

  get hasEnded(): boolean {
    return this.#isOver
  }

  /**
   * Reads a metadata value. Browsers cannot set headers on a WebSocket, so the auth token is also
   * accepted as `Sec-WebSocket-Protocol: Bearer, <token>`.
   */
  metadata(name: string): string | undefined {
    const { request } = this.#open
    const given = readMetadata(request, name)
    if (given !== undefined || name !== 'authorization') return given
    const protocols = request.headers['sec-websocket-protocol']
    return /^Bearer *, *([^ ,]+)/.exec(protocols ?? '')?.[1]
  }

  onceOver(listener: () => void): void {
    if (this.#isOver) queueMicrotask(listener)
    else this.#listeners.push(listener)
  }

  receive(receiver: Receiver<object>): void {
    const requests = new JsonRequests(this, this.#codec, receiver)
    this.#open.webSocket.on('message', (data: Buffer) => requests.push(`${data.toString()}\n`))
  }

  pause(): void {
    this.#open.webSocket.pause()
  }

  resume(): void {
    this.#open.webSocket.resume()
  }

  write(message: object, taken?: () => void): boolean {
    return this.#send(`{"result":${this.#codec.encode(message)}}`, taken)
  }

  onRoom(listener: () => void): void {
    this.#open.socket.on('drain', listener)
  }

  /** Sends the response of a unary method and ends the call. */
  respond(message: object): void {
    this.#send(this.#codec.encode(message))
    this.#close(NORMAL_CLOSURE)
  }

  /** Encodes a large response in chunks for {@link writeChunk} and {@link endChunks}. */
  encodePieces(message: LongResponse): AsyncIterable<string> {
    return this.#codec.encodeLong(message)
  }

  writeChunk(piece: string): boolean {
    if (this.#isOver) return true
    this.#hasResponded = true
    this.#isFragmented = true
    const { socket, webSocket } = this.#open
    webSocket.send(piece, { fin: false })
    return !socket.writableNeedDrain
  }

  endChunks(): void {
    if (this.#isOver) return
    this.#open.webSocket.send('', { fin: true })
    this.#close(NORMAL_CLOSURE)
  }

  end(error?: EtcdError): void {
    // An error cannot be sent in the middle of a fragmented message, so drop the connection.
    if (this.#isFragmented) return this.#open.webSocket.terminate()
    if (error !== undefined) this.#send(this.#hasResponded ? errorLine(error) : errorBody(error))
    this.#close(NORMAL_CLOSURE)
  }

  /** Closes an idle WebSocket during server shutdown. */
  goAway(): void {
    this.#close(GOING_AWAY)
  }

  #send(json: string, taken?: () => void): boolean {
    if (this.#isOver) return true
    this.#hasResponded = true
    const { socket, webSocket } = this.#open
    webSocket.send(json, () => taken?.())
    return !socket.writableNeedDrain
  }

  /** Ends the call without waiting for the close handshake. Later messages are ignored. */
  #close(code: number): void {
    if (this.#isOver) return
    this.#open.webSocket.resume()
    this.#open.webSocket.close(code)
    this.#finish()
  }

  #finish(): void {
    if (this.#isOver) return
    this.#isOver = true
    for (const listener of this.#listeners) listener()
  }
}
