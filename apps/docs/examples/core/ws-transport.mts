import { createHash, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Transport, TransportHandlers } from '@coracle/raft-core'
import { decodeMessage, encodeMessage } from '@coracle/raft-core/codec'
import { createWebSocketStream, WebSocket, WebSocketServer } from 'ws'
import { offerSnapshot, receiveSnapshot } from './ws-snapshots.mts'

const MAX_QUEUED_BYTES = 32 << 20
const hash = (text = '') => createHash('sha256').update(text).digest()

export class WsTransport implements Transport {
  readonly nodeId: string
  readonly maxMessageBytes = 100 << 20 // the default limit of `ws`
  /** Receives the cause of each failed connection. */
  onError: (error: unknown) => void = console.warn
  readonly #listen: URL
  readonly #secret: string
  readonly #streams = new Set<Duplex>()
  readonly #inbound = new Map<string, Duplex>()
  readonly #outbound = new Map<string, Duplex>()
  readonly #transfers = new Set<string>()
  #peers = new Map<string, string>()
  #server?: Server
  #handlers: TransportHandlers | undefined
  #isClosed = false

  constructor(id: string, listen: string, secret: string) {
    if (!secret) throw new TypeError('a secret is required')
    this.nodeId = id
    this.#listen = new URL(`tcp://${listen}`)
    this.#secret = secret
  }

  get address() {
    const { port } = this.#server!.address() as AddressInfo
    return `${this.#listen.hostname}:${port}`
  }

  async start(handlers: TransportHandlers) {
    if (this.#server || this.#isClosed) throw new Error('cannot start again')
    this.#server = createServer()
    const sockets = new WebSocketServer({
      server: this.#server,
      verifyClient: ({ req }: { req: IncomingMessage }) =>
        timingSafeEqual(hash(req.headers.authorization), hash(this.#secret)),
    })
    sockets.on('connection', (socket, request) => {
      const stream = this.#track(socket)
      this.#receive(stream, request, handlers).catch((error) =>
        stream.destroy(error),
      )
    })
    this.#server.listen(Number(this.#listen.port), this.#listen.hostname)
    await once(sockets, 'listening')
    this.#handlers = handlers
  }

  setPeers: Transport['setPeers'] = (peers) => {
    const next = new Map(peers.map(({ id, address }) => [id, address]))
    next.delete(this.nodeId)
    for (const [id, stream] of this.#outbound)
      if (next.get(id) !== this.#peers.get(id)) stream.destroy()
    this.#peers = next
  }

  send: Transport['send'] = (message) => {
    const { to } = message
    if (!this.#handlers || !this.#peers.has(to)) return
    try {
      let stream = this.#outbound.get(to)
      if (!stream?.writable) {
        stream = this.#connect(to, 'messages').resume()
        stream.on('close', () => this.#handlers?.onUnreachable(to))
        this.#outbound.set(to, stream)
      }
      if (stream.writableLength < MAX_QUEUED_BYTES)
        stream.write(encodeMessage(message))
    } catch (error) {
      this.onError(error)
    }
  }

  sendSnapshot: Transport['sendSnapshot'] = async (message, open, options) => {
    const { to } = message
    const { signal } = options
    signal.throwIfAborted()
    if (this.#transfers.has(to)) throw new Error(`already sending to ${to}`)
    const stream = this.#connect(to, 'snapshot')
    const stop = () => stream.destroy()
    signal.addEventListener('abort', stop)
    this.#transfers.add(to)
    try {
      await offerSnapshot(stream, message, open)
    } catch (error) {
      throw signal.aborted ? signal.reason : error
    } finally {
      this.#transfers.delete(to)
      signal.removeEventListener('abort', stop)
      stop()
    }
  }

  async [Symbol.asyncDispose]() {
    this.#isClosed = true
    this.#handlers = undefined
    for (const stream of this.#streams) stream.destroy()
    const server = this.#server
    server?.closeAllConnections()
    if (server) await new Promise((resolve) => server.close(resolve))
  }

  #connect(to: string, kind: 'messages' | 'snapshot') {
    const address = this.#peers.get(to)
    if (!this.#handlers || !address) throw new Error(`cannot connect to ${to}`)
    const query = new URLSearchParams({ from: this.nodeId, to, kind })
    const headers = { authorization: this.#secret }
    const options = { headers, handshakeTimeout: 5_000 }
    return this.#track(new WebSocket(`ws://${address}/?${query}`, options))
  }

  #track(socket: WebSocket) {
    const options = { readableObjectMode: true, decodeStrings: false }
    const stream = createWebSocketStream(socket, options)
    this.#streams.add(stream)
    stream.on('error', (error) => this.onError(error))
    stream.on('end', () => stream.destroy())
    stream.on('close', () => this.#streams.delete(stream))
    return stream
  }

  async #receive(
    stream: Duplex,
    { url = '' }: IncomingMessage,
    handlers: TransportHandlers,
  ) {
    const query = new URL(url, 'ws://peer').searchParams
    const { from, to, kind } = Object.fromEntries(query)
    if (!from || to !== this.nodeId) throw new Error(`this is not ${to}`)
    if (kind === 'snapshot')
      return receiveSnapshot(stream, { from, to }, handlers)
    // An earlier connection must not deliver messages after this one.
    this.#inbound.get(from)?.destroy()
    this.#inbound.set(from, stream)
    for await (const bytes of stream) {
      const message = decodeMessage(bytes, { from, to })
      if (message !== null) handlers.onMessage(message)
    }
  }
}
