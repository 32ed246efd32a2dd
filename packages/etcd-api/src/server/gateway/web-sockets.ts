/**
 * WebSocket support for the gateway, compatible with etcd's grpc-websocket-proxy. Lets browsers use
 * streaming methods, with one call per WebSocket.
 */
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Environment } from '@coracle/raft-core'
import { nextTurn } from '@coracle/raft-core/internal'
import { WebSocketServer } from 'ws'
import type { Rpc } from '../../services/context/method.ts'
import { unexpected } from '../../protocol/errors.ts'
import { LongResponse } from '../../protocol/long-response.ts'
import { errorBody, notFound } from './http-errors.ts'
import { isGatewayPath, type FindRoute } from './routes.ts'
import { NORMAL_CLOSURE, type OpenWebSocket, WebSocketCall } from './web-socket-call.ts'

export interface WebSocketsOptions {
  readonly findRoute: FindRoute
  /** The maximum size of a client's message, in bytes. */
  readonly maxTextBytes: number
  readonly environment: Environment
}

export interface WebSockets {
  /** Whether the request is a WebSocket upgrade at a gateway path. */
  isUpgrade(path: string, request: IncomingMessage): boolean
  /** Accepts the upgrade and takes over the connection. */
  open(path: string, request: IncomingMessage, socket: Duplex, head: Buffer): void
  /** Graceful shutdown: calls in progress continue, and idle WebSockets are closed. */
  close(): void
}

export function webSockets({
  findRoute,
  maxTextBytes,
  environment,
}: WebSocketsOptions): WebSockets {
  const idle = new Set<WebSocketCall>()
  let isClosing = false
  const server = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    // No compression: it would allow decompression bombs.
    perMessageDeflate: false,
    maxPayload: maxTextBytes,
    // Select the `Bearer` subprotocol without echoing the token.
    handleProtocols: (protocols) => protocols.has('Bearer') && 'Bearer',
  })
  const serve = (path: string, open: OpenWebSocket): void => {
    // `ws` closes the connection after a protocol error, which ends the call.
    open.webSocket.on('error', () => {})
    const route = findRoute(path)
    if (route === null) {
      open.webSocket.send(errorBody(notFound))
      open.webSocket.close(NORMAL_CLOSURE)
      return
    }
    const call = new WebSocketCall(open, route.codec)
    if (route.rpc.kind === 'duplex') return route.rpc.call(call)
    idle.add(call)
    call.onceOver(() => idle.delete(call))
    serveFirst(route.rpc, call, { environment, onRequest: () => idle.delete(call) })
    if (isClosing) call.goAway()
  }
  return {
    isUpgrade: (path, { method, headers: { upgrade = '' } }) =>
      method === 'GET' && upgrade.toLowerCase() === 'websocket' && isGatewayPath(path),
    open(path, request, socket, head) {
      server.handleUpgrade(request, socket, head, (webSocket) =>
        serve(path, { request, socket, webSocket }),
      )
    },
    close() {
      isClosing = true
      for (const call of idle) call.goAway()
    },
  }
}

/**
 * Handles a method that takes a single request. Any further requests on the WebSocket are ignored.
 */
function serveFirst(
  rpc: Exclude<Rpc, { kind: 'duplex' }>,
  call: WebSocketCall,
  { environment, onRequest }: { readonly environment: Environment; readonly onRequest: () => void },
): void {
  let hasRequest = false
  const serve = async (request: object): Promise<void> => {
    if (rpc.kind === 'server-stream') return sendAll(rpc.call(request, call), call)
    const response = await rpc.call(request, call)
    if (response instanceof LongResponse) await sendChunks(response, call, environment)
    else call.respond(response)
  }
  call.receive({
    message(request) {
      if (hasRequest) return
      hasRequest = true
      onRequest()
      serve(request).catch((error: unknown) => call.end(unexpected(error)))
    },
    end() {},
  })
}

/** Streams messages to the client with backpressure. */
async function sendAll(messages: AsyncIterable<object>, call: WebSocketCall): Promise<void> {
  const untilDrained = createDrainWait(call)
  for await (const message of messages) {
    if (call.cancelled) return
    if (!call.write(message)) await untilDrained()
  }
  call.end()
}

/** Sends a large message in chunks, with backpressure. */
async function sendChunks(
  response: LongResponse,
  call: WebSocketCall,
  environment: Environment,
): Promise<void> {
  const untilDrained = createDrainWait(call)
  for await (const piece of call.encodePieces(response)) {
    if (call.cancelled) return
    if (!call.writeChunk(piece)) await untilDrained()
    await nextTurn(environment)
  }
  call.endChunks()
}

/** Returns a function that waits until the write buffer drains or the client disconnects. */
function createDrainWait(call: WebSocketCall): () => Promise<void> {
  let wake = (): void => {}
  call.onRoom(() => wake())
  call.onceOver(() => wake())
  return async () => {
    if (call.cancelled) return
    await new Promise<void>((resolve) => {
      wake = resolve
    })
  }
}
