/** Which certificates are trusted. Where Go and Node differ, Go's rule holds, as it does in etcd and etcdctl. */
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate, type SecureContextOptions } from 'node:tls'

type Trust = Pick<SecureContextOptions, 'ca' | 'allowPartialTrustChain'>

const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]*CERTIFICATE)-----[^-]*-----END \1-----/g
/** In DER as hexadecimal: the extension for key usage, up to its first byte of flags (RFC 5280, 4.2.1.3). */
const KEY_USAGE = /^(?:..)*?0603551d0f(?:0101ff)?04..03....(..)/
const KEY_CERT_SIGN = 0x04

/**
 * The TLS options that trust these certificates. A chain may end at any of them: at a root, at an
 * intermediate CA, or at the other side's own certificate. OpenSSL by itself insists on a root.
 *
 * @internal
 */
export function trustAuthorities(ca: NonNullable<Trust['ca']>): Trust {
  const blocks = [ca].flat().flatMap((pem) => Buffer.from(pem).toString().match(PEM_BLOCK) ?? [])
  const anchors = blocks.filter((block) => !signsWithoutBeingAuthority(new X509Certificate(block)))
  return { ca: anchors, allowPartialTrustChain: true }
}

/**
 * OpenSSL lets a chain end at a certificate that is no CA if its key usage allows signing; Go does
 * not. A host's self-signed certificate often has that usage, and is needed to trust that host.
 */
function signsWithoutBeingAuthority(certificate: X509Certificate): boolean {
  const { ca, subject, issuer, subjectAltName, raw } = certificate
  if (ca || (subject === issuer && subjectAltName)) return false
  const [, usage = '00'] = KEY_USAGE.exec(raw.toString('hex')) ?? []
  return (Number.parseInt(usage, 16) & KEY_CERT_SIGN) !== 0
}

/**
 * For `checkServerIdentity`. Only subject alternative names count (RFC 9525): Node would fall back on
 * the common name, which in etcd names a user.
 *
 * @internal
 */
export function checkHostName(host: string, certificate: PeerCertificate): Error | undefined {
  if (isIP(host) !== 0) return checkServerIdentity(host, certificate)
  const names = (certificate.subjectaltname ?? '').toLowerCase().split(', ')
  const name = host.toLowerCase().replace(/\.$/, '')
  const wildcard = name.replace(/^[^.]+(?=\.)/, '*')
  if (names.includes(`dns:${name}`) || names.includes(`dns:${wildcard}`)) return undefined
  const reason = `the certificate has no subject alternative name (SAN) for ${host}`
  return (
    checkServerIdentity(host, certificate) ??
    Object.assign(new Error(reason), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
  )
}
