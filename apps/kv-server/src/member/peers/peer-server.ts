/** Serves HTTP/1.1 requests from peers on connections that the transport accepted. */
import { createServer } from 'node:http'
import type { Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { type PeerRouteContext, type PeerRoutes, peerRoutes, sendError } from './routes.ts'

export interface PeerServer extends Disposable {
  /** Serves a connection. The caller must not have consumed any data from the socket. */
  accept(socket: Socket): void
  /** Starts serving requests. Until then, requests fail with status 503. */
  serve(context: PeerRouteContext): void
  /**
   * Waits briefly for in-flight responses before shutdown. If a snapshot download hits corrupted
   * data, this lets the peer receive the error before the process exits.
   */
  drain(): Promise<void>
}

const DRAIN_MS = 2_000

/** Timeouts that keep slow or idle connections from exhausting the peer connection limit. */
const LIMITS = {
  headersTimeout: 5_000,
  requestTimeout: 30_000,
  keepAliveTimeout: 5_000,
  connectionsCheckingInterval: 1_000,
}

export function peerServer(limits: Partial<typeof LIMITS> = {}): PeerServer {
  let routes: PeerRoutes | null = null
  const inFlight = new Set<Promise<unknown>>()
  const server = createServer({ ...LIMITS, ...limits }, (request, response) => {
    if (routes === null) return sendError(response, 503, 'the member is starting')
    const handled = routes(request, response).finally(() => inFlight.delete(handled))
    inFlight.add(handled)
  })
  // Node starts enforcing HTTP timeouts on the `listening` event. Emit it manually, because this
  // server never calls `listen`.
  server.emit('listening')
  return {
    accept(socket) {
      server.emit('connection', socket)
    },
    serve(context) {
      routes = peerRoutes(context)
    },
    async drain() {
      await Promise.race([Promise.all(inFlight), setTimeout(DRAIN_MS, undefined, { ref: false })])
    },
    [Symbol.dispose]() {
      routes = null
      server.close()
      server.closeAllConnections()
    },
  }
}
