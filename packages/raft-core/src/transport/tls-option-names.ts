import { copyOptions } from '../checks.ts'
import { type Warn, warnUnknownOptions } from '../warnings.ts'

/** The options of Node's secure contexts, TLS servers and TLS sockets. */
const NODE_OPTIONS = `
  allowHalfOpen allowPartialTrustChain ALPNCallback ALPNProtocols autoSelectFamily
  autoSelectFamilyAttemptTimeout blockList ca cert checkServerIdentity ciphers clientCertEngine crl
  dhparam ecdhCurve enableTrace family handshakeTimeout highWaterMark honorCipherOrder keepAlive
  keepAliveInitialDelay key localAddress lookup maxVersion minDHSize minVersion noDelay passphrase
  pauseOnConnect pfx privateKeyEngine privateKeyIdentifier pskCallback pskIdentityHint
  rejectUnauthorized requestCert requestOCSP secureContext secureOptions secureProtocol servername
  session sessionIdContext sessionTimeout sigalgs SNICallback ticketKeys timeout`
  .trim()
  .split(/\s+/)

/**
 * Includes inherited options. Without `ca`, for example, Node would trust the public authorities.
 *
 * @internal
 */
export function copyTlsOptions<Tls extends object>(tls: Tls, own: readonly string[] = []): Tls {
  return copyOptions(tls, [...own, ...NODE_OPTIONS])
}

/**
 * Warns about names that neither Node nor the caller knows. Node would ignore them silently.
 *
 * @internal
 */
export function warnUnknownTlsOptions(
  name: string,
  tls: object,
  own: readonly string[] = [],
  warn?: Warn,
): void {
  const known = [...own, ...NODE_OPTIONS]
  warnUnknownOptions(name, tls as Record<string, unknown>, known, warn)
}
