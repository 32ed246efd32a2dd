/**
 * The JSON gateway: etcd's API as JSON over HTTP, compatible with grpc-gateway. It calls the methods
 * directly, without gRPC.
 */
import type { Environment } from '@coracle/raft-core'
import { nextTurn, runAfter } from '@coracle/raft-core/internal'
import type { Rpc } from '../../services/context/method.ts'
import { timeout, unexpected } from '../../protocol/errors.ts'
import { LongResponse } from '../../protocol/long-response.ts'
import {
  type Exchange,
  HttpCall,
  HttpDuplexCall,
  sendError,
  sendLine,
  sendMessage,
} from './http-call.ts'
import { invalidTimeout, malformedJson, notFound, notPost } from './http-errors.ts'
import { type JsonCodec, type JsonCodecOptions, textBytesFor } from './json-codec.ts'
import { gatewayRoutes, isGatewayPath, type Route } from './routes.ts'
import { type WebSockets, webSockets } from './web-sockets.ts'

export interface GatewayOptions extends JsonCodecOptions {
  readonly rpcs: ReadonlyMap<string, Rpc>
  readonly environment: Environment
}

export interface Gateway {
  /** Handles a request to a gateway path. Returns false for other paths. */
  serve(path: string, exchange: Exchange): boolean
  /** Serves the gateway over WebSockets, so that browsers can use bidirectional streams. */
  readonly webSockets: WebSockets
}

export function jsonGateway(options: GatewayOptions): Gateway {
  const findRoute = gatewayRoutes(options.rpcs, options)
  return {
    webSockets: webSockets({
      findRoute,
      maxTextBytes: textBytesFor(options.maxMessageBytes),
      environment: options.environment,
    }),
    serve(path, exchange) {
      if (!isGatewayPath(path)) return false
      const route = findRoute(path)
      if (route === null) sendError(exchange, notFound)
      else if (exchange.request.method !== 'POST') sendError(exchange, notPost)
      else serveRoute(route, exchange, options)
      return true
    },
  }
}

function serveRoute({ rpc, codec }: Route, exchange: Exchange, options: GatewayOptions): void {
  if (rpc.kind === 'duplex') {
    rpc.call(new HttpDuplexCall(exchange, codec))
    return
  }
  const call = new HttpCall(exchange)
  let stopDeadline = (): void => {}
  const respond = async (): Promise<void> => {
    stopDeadline = startDeadline(call, options.environment)
    const body = await readBody(exchange, codec)
    call.requestBytes = body.length
    await codec.admit(body.length, call)
    const request = codec.decode(body.toString())
    if (rpc.kind === 'unary') {
      const response = await rpc.call(request, call)
      if (exchange.response.headersSent) return
      if (!(response instanceof LongResponse)) sendMessage(exchange, codec.encode(response))
      else await sendChunks(call, codec.encodeLong(response), options.environment)
    } else await sendAll(rpc.call(request, call), call, codec)
  }
  respond()
    .catch((error: unknown) => call.fail(unexpected(malformedJson(error))))
    .finally(() => stopDeadline())
}

/** Sends a large message in chunks, with backpressure. */
async function sendChunks(
  call: HttpCall,
  pieces: AsyncIterable<string>,
  environment: Environment,
): Promise<void> {
  const { response } = call.exchange
  call.beginMessage()
  for await (const piece of pieces) {
    if (call.cancelled) return
    if (!response.write(piece)) await drained(call)
    await nextTurn(environment)
  }
  response.end()
}

/** Streams messages to the client with backpressure. */
async function sendAll(
  messages: AsyncIterable<object>,
  call: HttpCall,
  codec: JsonCodec,
): Promise<void> {
  const { exchange } = call
  for await (const message of messages) {
    if (call.cancelled) return
    if (!sendLine(exchange, codec.encode(message))) await drained(call)
  }
  exchange.response.end()
}

/** Resolves when the write buffer drains or the client disconnects. */
function drained({ exchange: { response } }: HttpCall): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done).off('close', done)
      resolve()
    }
    response.once('drain', done).once('close', done)
    if (response.destroyed) done()
  })
}

/** Reads the request body. Stops reading and rejects as soon as the body exceeds the size limit. */
function readBody({ request, response }: Exchange, codec: JsonCodec): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = []
    let bytes = 0
    request.on('data', (chunk: Uint8Array) => {
      bytes += chunk.length
      if (bytes <= codec.maxTextBytes) {
        chunks.push(chunk)
        return
      }
      // Close the connection, or the unread body would be parsed as the next request.
      response.setHeader('Connection', 'close')
      request.pause()
      reject(codec.tooLarge(bytes))
    })
    request.once('end', () => resolve(Buffer.concat(chunks)))
    request.once('error', reject)
  })
}

const UNITS_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 0.001,
  n: 0.000_001,
}

/** Enforces the client's deadline (`Grpc-Timeout: 500m`). */
function startDeadline(call: HttpCall, environment: Environment): () => void {
  const given = call.exchange.request.headers['grpc-timeout']
  if (given === undefined) return () => {}
  return runAfter(environment, parseTimeoutMs(String(given)), () => call.fail(timeout))
}

/** Parses a gRPC timeout, clamped to at least 1 ms. Throws an EtcdError if it is invalid. */
function parseTimeoutMs(given: string): number {
  const [, amount, unit = ''] = /^(\d{1,8})([HMSmun])$/.exec(given) ?? []
  if (amount === undefined) throw invalidTimeout(given)
  const timeoutMs = Math.min(Number(amount) * (UNITS_MS[unit] ?? 0), 0x7fff_ffff)
  return Math.max(timeoutMs, 1)
}
