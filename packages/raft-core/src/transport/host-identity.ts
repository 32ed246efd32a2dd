/** Names the host of a TLS connection, and checks a certificate against that name. */
import type { PeerCertificate } from 'node:tls'
import type { Place } from './address.ts'

/**
 * Runs Node's `checkServerIdentity`. Some releases of Node, such as 24.18, never match an IPv6
 * address (nodejs/node#64144), so OpenSSL decides on an IPv6 address that Node rejects.
 */
export function checkHostIdentity(host: string, certificate: PeerCertificate): Error | undefined {
  const mismatch = process.getBuiltinModule('node:tls').checkServerIdentity(host, certificate)
  if (mismatch === undefined || !process.getBuiltinModule('node:net').isIPv6(host)) return mismatch
  const { X509Certificate } = process.getBuiltinModule('node:crypto')
  // A certificate cannot contain a zone, such as the `%eth0` of a link-local address.
  const address = host.replace(/%.*/, '')
  return new X509Certificate(certificate.raw).checkIP(address) === undefined ? mismatch : undefined
}

/**
 * Adds the server name (SNI) for a connection to `place`, which `tls.connect` does not derive from
 * the host. An IP address is verified but not sent (RFC 6066, section 3), because Node 26 rejects it.
 * As in Node, an empty `servername` sends no name.
 */
export function withServerName<Tls extends object>(
  tls: Tls & {
    readonly servername?: string | undefined
    readonly checkServerIdentity: (host: string, certificate: never) => Error | undefined
  },
  place: Place,
): Tls & { readonly servername: string } {
  const name = tls.servername || ('path' in place ? 'localhost' : place.host)
  const isSent = tls.servername !== '' && process.getBuiltinModule('node:net').isIP(name) === 0
  return {
    ...tls,
    servername: isSent ? name.replace(/\.$/, '') : '',
    checkServerIdentity: (_: string, certificate: never) =>
      tls.checkServerIdentity(name, certificate),
  }
}
