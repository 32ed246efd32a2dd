import { checkOptionNames } from '../arguments/checks.ts'
import { copyOptions } from '../arguments/copy-options.ts'

/** The options of Node's secure contexts, TLS servers and TLS sockets. */
// prettier-ignore
const NODE_OPTIONS = [
  'allowHalfOpen', 'allowPartialTrustChain', 'ALPNCallback', 'ALPNProtocols', 'autoSelectFamily',
  'autoSelectFamilyAttemptTimeout', 'blockList', 'ca', 'cert', 'checkServerIdentity', 'ciphers',
  'clientCertEngine', 'crl', 'dhparam', 'ecdhCurve', 'enableTrace', 'family', 'handshakeTimeout',
  'highWaterMark', 'hints', 'honorCipherOrder', 'keepAlive', 'keepAliveInitialDelay', 'key',
  'localAddress', 'localPort', 'lookup', 'maxVersion', 'minDHSize', 'minVersion', 'noDelay',
  'passphrase', 'pauseOnConnect', 'pfx', 'privateKeyEngine', 'privateKeyIdentifier', 'pskCallback',
  'pskIdentityHint', 'rejectUnauthorized', 'requestCert', 'requestOCSP', 'secureContext',
  'secureOptions', 'secureProtocol', 'servername', 'session', 'sessionIdContext', 'sessionTimeout',
  'sigalgs', 'SNICallback', 'ticketKeys', 'timeout',
] as const

/** The tests of each caller check that these names are complete. */
export type NodeTlsOption = (typeof NODE_OPTIONS)[number]

/**
 * Also copies inherited options. If an inherited `ca` were dropped, for example, Node would trust
 * the public authorities.
 */
export function copyTlsOptions<Tls extends object>(tls: Tls, own: readonly string[] = []): Tls {
  return copyOptions(tls as object, [...own, ...NODE_OPTIONS]) as Tls
}

/** Rejects names that neither Node nor the caller knows. Node would ignore them silently. */
export function checkTlsOptionNames(name: string, tls: object, own: readonly string[] = []): void {
  checkOptionNames(name, tls, [...own, ...NODE_OPTIONS])
}
