/** Opens an HTTP/2 session. */
import { type ClientHttp2Session, connect } from 'node:http2'
import {
  connect as connectTcp,
  getDefaultAutoSelectFamilyAttemptTimeout,
  isIP,
  type LookupFunction,
  type Socket,
} from 'node:net'
import { connect as connectTls } from 'node:tls'
import { onAbort } from '../call/abort.ts'
import { after, systemEnvironment } from '../call/environment.ts'
import type { Endpoint } from './endpoint.ts'
import type { NetworkSettings } from './options.ts'

export interface Dialed {
  readonly session: ClientHttp2Session
  readonly socket: Socket
}

/** Hooks for address selection. */
export interface Route {
  readonly lookup: LookupFunction
  /** Called when the TCP connection is established, before the TLS and HTTP/2 handshakes. */
  reached(address: string | undefined): void
}

/** Per-stream flow-control window. */
const STREAM_WINDOW_BYTES = 1 << 20
const SESSION_WINDOW_BYTES = 16 << 20
/**
 * Node's default limit of 10 MB includes unsent requests, so a few large puts would cause stream
 * resets.
 */
const SESSION_MEGABYTES = 1 << 20
/**
 * Stops firewalls from dropping idle connections. etcd does not allow HTTP/2 PINGs on idle
 * connections.
 */
const TCP_KEEPALIVE_MS = 30_000
/**
 * A server rejects the wrong protocol or certificate within a few round trips. A starting member
 * closes a connection too, but only after five seconds or more.
 */
const MAX_REJECTION_MS = 4_000
/**
 * The time to connect to one IP address of a host before the next is tried. Node's default of 250
 * ms is shorter than some round trips. The time is also limited to a sixth of the connection
 * timeout, because a name may resolve to the addresses of five members.
 */
const ATTEMPT_MS = 1_000
/** A gRPC message of length 0. */
const EMPTY_MESSAGE = new Uint8Array(5)

/**
 * Resolves on the server's SETTINGS frame, which proves that the server is running and accepted the
 * client certificate. A write sent earlier could fail with an unknown outcome.
 */
export async function dial(
  endpoint: Endpoint,
  route: Route,
  settings: NetworkSettings,
  signal: AbortSignal,
): Promise<Dialed> {
  const socket = openSocket(endpoint, route, settings)
  let connectedAt = Infinity
  socket.once('connect', () => {
    connectedAt = performance.now()
    route.reached(socket.remoteAddress)
  })
  const session = connect(`${endpoint.isSecure ? 'https' : 'http'}://localhost`, {
    createConnection: () => socket,
    settings: { enablePush: false, initialWindowSize: STREAM_WINDOW_BYTES },
    maxSessionMemory: SESSION_MEGABYTES,
  })
  const releases: (() => void)[] = []
  try {
    await new Promise((resolve, reject) => {
      const { connectTimeoutMs } = settings
      const closed = (): void => reject(closeError(endpoint, performance.now() - connectedAt))
      socket.on('error', reject).once('close', closed)
      session.once('remoteSettings', resolve).on('error', reject).once('close', closed)
      if (settings.allowStartingMember) promptHandshake(session, endpoint)
      releases.push(
        after(systemEnvironment, connectTimeoutMs, () =>
          reject(dialError('NO_RESPONSE', `no response within ${connectTimeoutMs} ms`)),
        ),
        onAbort(signal, () => reject(new Error('the client is closed'))),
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

function closeError({ isSecure }: Endpoint, openMs: number): Error {
  if (openMs > MAX_REJECTION_MS)
    return dialError('NO_RESPONSE', 'no response before the connection was closed')
  const question = isSecure ? 'a client certificate' : 'TLS'
  return dialError(
    'CLOSED_IN_HANDSHAKE',
    `closed during the handshake; does it require ${question}?`,
  )
}

function dialError(code: 'NO_RESPONSE' | 'CLOSED_IN_HANDSHAKE', message: string): Error {
  return Object.assign(new Error(message), { code })
}

/** A starting member withholds its SETTINGS frame until it receives a request. */
function promptHandshake(session: ClientHttp2Session, { authority }: Endpoint): void {
  const request = session.request({
    ':method': 'POST',
    ':authority': authority,
    ':path': '/grpc.health.v1.Health/Check',
    'content-type': 'application/grpc',
    te: 'trailers',
  })
  // The response is irrelevant, and the session reports connection errors.
  request.on('error', () => {})
  request.resume().end(EMPTY_MESSAGE)
}

function openSocket(
  { address, isSecure }: Endpoint,
  { lookup }: Route,
  settings: NetworkSettings,
): Socket {
  const autoSelectFamilyAttemptTimeout = Math.max(
    getDefaultAutoSelectFamilyAttemptTimeout(),
    Math.floor(Math.min(ATTEMPT_MS, settings.connectTimeoutMs / 6)),
  )
  const options = { ...address, lookup, autoSelectFamilyAttemptTimeout }
  if (!isSecure) return connectTcp(options)
  const name = 'host' in address && isIP(address.host) === 0 ? { servername: address.host } : {}
  return connectTls({ ...name, ...settings.tls(), ...options, ALPNProtocols: ['h2'] })
}

/** Formats a socket error as one line. A host with several addresses has an error for each. */
export function reasonOf(error: unknown): string {
  const { errors } = error as Partial<AggregateError>
  if (Array.isArray(errors)) return errors.map(reasonOf).join('; ')
  const { reason, message, code } = error as Partial<Record<'reason' | 'message' | 'code', string>>
  return reason || message || code || String(error)
}
