/** Who may read the whole state at the peer port, once users are enabled. */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { type Auth, type KvStateMachine, ROOT } from '@coracle/kv-state-machine'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { formatEndpoint } from '../config/urls.ts'
import { parseCredentials } from './protocol.ts'

const WARNING_INTERVAL_MS = 500

export type Verdict = 'allowed' | 'denied' | 'busy'

/**
 * Admits a caller with a peer certificate, or with the password of a user who has the role root. It does not
 * call Authenticate, which needs a quorum: that may be lost until the repair has ended.
 */
export function stateGuard(): (request: IncomingMessage, auth: Auth) => Promise<Verdict> {
  // bcrypt is slow by design, and shares the event loop.
  let isHashing = false
  return async ({ socket, headers }, auth) => {
    if (!auth.enabled || isMember(socket)) return 'allowed'
    const credentials = parseCredentials(headers.authorization)
    if (credentials === null) return 'denied'
    const user = auth.user(credentials.user)
    if (user === null || user.noPassword || !user.roles.includes(ROOT)) return 'denied'
    if (isHashing) return 'busy'
    isHashing = true
    try {
      const { compare } = await import('bcryptjs')
      return (await compare(credentials.password, user.passwordHash)) ? 'allowed' : 'denied'
    } finally {
      isHashing = false
    }
  }
}

/** Node also reports a resumed TLS 1.3 session without a certificate as authorized. */
function isMember(socket: Socket): boolean {
  return (
    socket instanceof TLSSocket &&
    socket.authorized &&
    socket.getPeerX509Certificate() !== undefined
  )
}

/** Warns once, as soon as users are enabled, if a peer URL accepts callers without a certificate. */
export function warnOfOpenPort(
  { listenPeers, peerTls }: ServerConfig,
  stateMachine: Pick<KvStateMachine, 'auth'>,
  log: Log,
): Disposable | null {
  const open = listenPeers.filter(
    ({ isSecure }) => !isSecure || peerTls?.requiresCertificate !== true,
  )
  if (open.length === 0) return null
  const timer = setInterval(() => {
    if (!stateMachine.auth.enabled) return
    clearInterval(timer)
    log.warn(
      { 'listen-peer': open.map(formatEndpoint) },
      'authentication is enabled, but the peer port is open: whoever can connect to it can act as a member; ' +
        'use https peer URLs with --peer-client-cert-auth, or a firewall',
    )
  }, WARNING_INTERVAL_MS)
  return { [Symbol.dispose]: () => clearInterval(timer) }
}
