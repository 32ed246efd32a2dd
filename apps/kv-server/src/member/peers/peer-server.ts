/** Answers HTTP/1.1 requests of other members, on connections that the transport accepted. */
import { createServer } from 'node:http'
import type { Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { type PeerAnswers, type PeerRoutes, peerRoutes, refuse } from './routes.ts'

export interface PeerServer extends Disposable {
  /** Serves a connection. Nothing may have been read from it. */
  accept(socket: Socket): void
  /** Before this call, requests fail with status 503. */
  serve(answers: PeerAnswers): void
  /** Waits briefly for the responses under way. One may report the damage that stops this member. */
  drain(): Promise<void>
}

const DRAIN_MS = 2_000

/** Timeouts for slow or idle connections, which count towards the limit of peer connections. */
const LIMITS = {
  headersTimeout: 5_000,
  requestTimeout: 30_000,
  keepAliveTimeout: 5_000,
  connectionsCheckingInterval: 1_000,
}

export function peerServer(limits: Partial<typeof LIMITS> = {}): PeerServer {
  let routes: PeerRoutes | null = null
  const answering = new Set<Promise<unknown>>()
  const server = createServer({ ...LIMITS, ...limits }, (request, response) => {
    if (routes === null) return refuse(response, 503, 'the member is starting')
    const answered = routes(request, response).finally(() => answering.delete(answered))
    answering.add(answered)
  })
  // Node starts to enforce the timeouts on this event, and this server never listens itself.
  server.emit('listening')
  return {
    accept(socket) {
      server.emit('connection', socket)
    },
    serve(answers) {
      routes = peerRoutes(answers)
    },
    async drain() {
      await Promise.race([Promise.all(answering), setTimeout(DRAIN_MS, undefined, { ref: false })])
    },
    [Symbol.dispose]() {
      routes = null
      server.close()
      server.closeAllConnections()
    },
  }
}
