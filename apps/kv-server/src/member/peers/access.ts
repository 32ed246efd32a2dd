/**
 * Access control for the peer requests of `coracle repair` and `--auto-join`. It applies only if
 * authentication is enabled.
 */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { Auth, KvStateMachine } from '@coracle/kv-state-machine'
import { ROOT } from '@coracle/kv-state-machine/internal'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { formatEndpoint } from '../config/urls.ts'
import { parseCredentials } from './protocol.ts'

const WARNING_INTERVAL_MS = 500

export type AccessDecision = 'allowed' | 'denied' | 'unconfirmed' | 'busy'

/**
 * Authorizes copying the data. The caller needs a peer certificate or the password of a user with
 * the root role. The password is verified locally, because the Authenticate RPC needs a quorum and
 * a cluster under repair may not have one. `auth` is null if the member's own users may be outdated.
 */
export function stateGuard(): (
  request: IncomingMessage,
  auth: Auth | null,
) => Promise<AccessDecision> {
  // Verify one password at a time, because bcrypt is expensive and runs on the event loop.
  let isHashing = false
  return async ({ socket, headers }, auth) => {
    if (auth?.enabled === false || isMember(socket)) return 'allowed'
    if (auth === null) return 'unconfirmed'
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

/**
 * Whether the client presented a valid peer certificate. Checking `authorized` is not enough,
 * because Node sets it for a resumed TLS 1.3 session even without a certificate.
 */
function isMember(socket: Socket): boolean {
  return (
    socket instanceof TLSSocket &&
    socket.authorized &&
    socket.getPeerX509Certificate() !== undefined
  )
}

/**
 * Logs a one-time warning if authentication is enabled while a peer URL accepts connections without
 * a certificate.
 */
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
      'authentication is enabled, but the peer port is open: anyone who can connect to it can act as a member; ' +
        'use https peer URLs with --peer-client-cert-auth, or a firewall',
    )
  }, WARNING_INTERVAL_MS)
  return { [Symbol.dispose]: () => clearInterval(timer) }
}
