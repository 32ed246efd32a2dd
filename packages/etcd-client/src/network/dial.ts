/** Opens an HTTP/2 session. */
import { type ClientHttp2Session, connect } from 'node:http2'
import { connect as connectTcp, isIP, type LookupFunction, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { onAbort } from '../call/abort.ts'
import { after, systemEnvironment } from '../call/environment.ts'
import type { Endpoint } from './endpoint.ts'
import type { NetworkSettings } from './options.ts'

export interface Dialed {
  readonly session: ClientHttp2Session
  readonly socket: Socket
}

/** How the caller takes part in the choice of an address. */
export interface Route {
  readonly lookup: LookupFunction
  /** An address has accepted the connection. The handshakes are still to come. */
  reached(address: string | undefined): void
}

/** What a member may send on a stream that nobody reads. */
const STREAM_WINDOW_BYTES = 1 << 20
const SESSION_WINDOW_BYTES = 16 << 20
/** Node's default of 10 counts unsent requests, and resets streams when a few large puts exceed it. */
const SESSION_MEGABYTES = 1 << 20
/** Keeps idle connections in the tables of firewalls. etcd allows them no PING. */
const TCP_KEEPALIVE_MS = 30_000

/**
 * Resolves when the member's SETTINGS have arrived. Only they show that it runs and has accepted the
 * client's certificate; a write that was sent earlier would end with an unknown outcome.
 */
export async function dial(
  endpoint: Endpoint,
  route: Route,
  settings: NetworkSettings,
  signal: AbortSignal,
): Promise<Dialed> {
  const socket = openSocket(endpoint, route, settings)
  socket.once('connect', () => route.reached(socket.remoteAddress))
  const session = connect(`${endpoint.isSecure ? 'https' : 'http'}://localhost`, {
    createConnection: () => socket,
    settings: { enablePush: false, initialWindowSize: STREAM_WINDOW_BYTES },
    maxSessionMemory: SESSION_MEGABYTES,
  })
  const releases: (() => void)[] = []
  try {
    await new Promise((resolve, reject) => {
      const fail = (reason: string) => () => reject(new Error(reason))
      const { connectTimeoutMs } = settings
      const question = endpoint.isSecure ? 'a client certificate' : 'TLS'
      const closed = fail(`closed during the handshake; does it require ${question}?`)
      socket.on('error', reject).once('close', closed)
      session.once('remoteSettings', resolve).on('error', reject).once('close', closed)
      releases.push(
        after(systemEnvironment, connectTimeoutMs, fail(`no answer within ${connectTimeoutMs} ms`)),
        onAbort(signal, fail('the client is closed')),
      )
    })
    signal.throwIfAborted()
    session.setLocalWindowSize(SESSION_WINDOW_BYTES)
    socket.setKeepAlive(true, TCP_KEEPALIVE_MS)
    return { session, socket }
  } catch (error) {
    session.destroy()
    socket.destroy()
    throw error
  } finally {
    for (const release of releases) release()
  }
}

function openSocket(
  { address, isSecure }: Endpoint,
  { lookup }: Route,
  { tls }: NetworkSettings,
): Socket {
  if (!isSecure) return connectTcp({ ...address, lookup })
  const name = 'host' in address && isIP(address.host) === 0 ? { servername: address.host } : {}
  return connectTls({ ...name, ...tls(), ...address, lookup, ALPNProtocols: ['h2'] })
}

/** One line on an error of a socket. A name with several addresses fails with a code and no message. */
export function reasonOf(error: unknown): string {
  const { reason, message, code } = error as Partial<Record<'reason' | 'message' | 'code', string>>
  return reason || message || code || String(error)
}
