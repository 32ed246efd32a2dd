/** The default check of a certificate against a host name or an IP address. */
import { builtinModule } from '../builtin.ts'

export interface Certificate {
  readonly raw: Uint8Array
}

interface NodeTls {
  checkServerIdentity(host: string, certificate: Certificate): Error | undefined
}

interface NodeNet {
  isIPv6(host: string): boolean
}

interface NodeCrypto {
  readonly X509Certificate: new (der: Uint8Array) => { checkIP(ip: string): string | undefined }
}

/**
 * Runs Node's `checkServerIdentity`. Some releases of Node, such as 24.18, never match an IPv6
 * address (nodejs/node#64144), so OpenSSL decides on an IPv6 address that Node rejects.
 */
export function checkHostIdentity(host: string, certificate: Certificate): Error | undefined {
  const mismatch = (builtinModule('node:tls') as NodeTls).checkServerIdentity(host, certificate)
  if (mismatch === undefined || !(builtinModule('node:net') as NodeNet).isIPv6(host))
    return mismatch
  const { X509Certificate } = builtinModule('node:crypto') as NodeCrypto
  // A certificate cannot contain a zone, such as the `%eth0` of a link-local address.
  const address = host.replace(/%.*/, '')
  return new X509Certificate(certificate.raw).checkIP(address) === undefined ? mismatch : undefined
}
