/** Flow control and keepalive for inbound HTTP/2 sessions. */
import { type ConnectionInjector, type Server, ServerCredentials } from '@grpc/grpc-js'
import type { Http2Server, ServerHttp2Session } from 'node:http2'
import { BULK_KEY } from './handshake.ts'
import { watchProgress } from './keepalive.ts'

/**
 * Flow-control window for bulk calls, matching a node's default `maxInflightBytes`. The HTTP/2
 * default allows only 64 KiB per round trip.
 */
const BULK_WINDOW_BYTES = 8 << 20

/**
 * grpc-js has no option for the server's flow-control window, so this accesses the HTTP/2 server
 * through a private field. The dependency is therefore pinned to one minor version.
 */
export function createInjector(server: Server, keepaliveMs: number): ConnectionInjector {
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure())
  const { http2Servers } = server as unknown as { http2Servers?: Map<Http2Server, unknown> }
  const created = [...(http2Servers?.keys() ?? [])].at(-1)
  if (created === undefined)
    throw new Error('unsupported version of @grpc/grpc-js: install version 1.14')
  created.on('session', (session) => {
    closeWhenUnresponsive(session, keepaliveMs)
    // Enlarge the window only for bulk calls. On other connections, a small window keeps pings from
    // queuing behind too much data.
    session.on('stream', (_stream, headers) => {
      if (BULK_KEY in headers) widenWindow(session)
    })
  })
  return injector
}

function widenWindow(session: ServerHttp2Session): void {
  if (session.destroyed) return
  session.settings({ initialWindowSize: BULK_WINDOW_BYTES })
  session.setLocalWindowSize(BULK_WINDOW_BYTES)
}

/**
 * Closes the session if the client stops sending data. Idle clients are pinged to prompt a
 * response.
 */
function closeWhenUnresponsive(session: ServerHttp2Session, keepaliveMs: number): void {
  let isPinging = false
  const poll = (): number => {
    if (session.destroyed) return 0
    if (!isPinging) {
      isPinging = true
      session.ping(() => (isPinging = false))
    }
    return session.socket.bytesRead
  }
  const stop = watchProgress(poll, keepaliveMs, () => session.destroy())
  session.once('close', stop)
}
