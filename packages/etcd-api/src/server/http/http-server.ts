/** Handles HTTP/1.1 connections and HTTP/2 requests passed on by the gRPC server. */
import { createServer } from 'node:http'
import type { Socket } from 'node:net'
import type { HttpRequest, HttpResponse } from '@coracle/grpc-server'
import type { Gateway } from '../gateway/gateway.ts'
import { type AccessOptions, accessControl } from './access-control.ts'
import type { Endpoint } from '../../services/endpoints/endpoint.ts'
import { serveEndpoint } from './endpoints.ts'
import { upgradableRequest } from './upgradable-request.ts'

export interface HttpServerOptions extends AccessOptions {
  /** Handles paths under `/v3/`. Null if the gateway is disabled. */
  readonly gateway: Gateway | null
  readonly onHttp?: (request: HttpRequest, response: HttpResponse) => boolean
  readonly endpoints: ReadonlyMap<string, Endpoint>
}

export interface HttpServer {
  /** Serves an HTTP/1.1 connection until it closes. */
  readonly serve: (socket: Socket) => void
  /** Serves a request of any HTTP version. */
  readonly handle: (request: HttpRequest, response: HttpResponse) => void
  /** Graceful shutdown: requests in progress continue, and idle connections are closed. */
  close(): void
}

const LIMITS = {
  /** Protects against slowloris attacks. */
  headersTimeout: 10_000,
  connectionsCheckingInterval: 5_000,
  /** Disabled, because a watch's request body stays open indefinitely. */
  requestTimeout: 0,
  /**
   * Never close idle connections, as in etcd. A proxy might reuse a pooled connection just as the
   * server closes it. Dead clients are detected by TCP keepalive instead.
   */
  keepAliveTimeout: 0,
}

export function httpServer(options: HttpServerOptions): HttpServer {
  const { gateway, endpoints } = options
  const access = accessControl(options)
  let isClosing = false
  const handle = (request: HttpRequest, response: HttpResponse): void => {
    response.on('error', () => {})
    if (isClosing) response.setHeader('Connection', 'close')
    response.once('close', () => {
      if (isClosing) server.closeIdleConnections()
    })
    if (access.allowsHost(request) && options.onHttp?.(request, response) === true) return
    if (access.handled(request, response)) return
    const url = parseUrl(request)
    const exchange = { request, response }
    if (gateway?.serve(url.pathname, exchange) === true) return
    serveEndpoint(endpoints, url, exchange).catch(() => response.destroy())
  }
  const IncomingMessage = upgradableRequest(
    (request) =>
      gateway?.webSockets.isUpgrade(parseUrl(request).pathname, request) === true &&
      access.allows(request),
  )
  const server = createServer({ ...LIMITS, IncomingMessage }, handle)
  if (gateway !== null)
    server.on('upgrade', (request, socket, head) =>
      gateway.webSockets.open(parseUrl(request).pathname, request, socket, head),
    )
  // Node only enforces `headersTimeout` after the `listening` event. This server receives its
  // sockets from the gRPC server and never calls `listen`, so emit the event manually.
  server.emit('listening')
  return {
    handle,
    serve(socket) {
      server.emit('connection', socket)
      socket.resume()
    },
    close() {
      isClosing = true
      // Closes idle connections; the others close after their requests.
      server.close()
      gateway?.webSockets.close()
    },
  }
}

/** Parses the request URL. An invalid URL results in a path that matches no route. */
function parseUrl({ url = '/' }: HttpRequest): URL {
  const base = 'http://localhost'
  return URL.canParse(url, base) ? new URL(url, base) : new URL(base)
}
