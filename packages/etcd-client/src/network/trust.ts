/**
 * Which certificates are trusted. Below a root, what Node accepts counts, since running clusters rely on it.
 * Beyond that, a chain or a name is accepted only if Go accepts it, as in etcd and etcdctl.
 */
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate, type SecureContextOptions } from 'node:tls'

type Trust = Pick<SecureContextOptions, 'ca' | 'allowPartialTrustChain'>

const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]*CERTIFICATE)-----[^-]*-----END \1-----/g
/** Extensions in DER as hexadecimal (RFC 5280, 4.2.1). The last two capture their first byte of flags. */
const BASIC_CONSTRAINTS = /^(?:..)*?0603551d13/
const KEY_USAGE = /^(?:..)*?0603551d0f(?:0101ff)?04..03....(..)/
const NETSCAPE_TYPE = /^(?:..)*?06096086480186f8420101(?:0101ff)?04..03....(..)/
/** The flag `keyCertSign` of the key usage, and `sslCA` of Netscape's type. */
const MAY_SIGN = 0x04

/**
 * The TLS options that trust these certificates. A chain may end at any of them: at a root, at an
 * intermediate CA, or at the other side's own certificate. OpenSSL by itself insists on a root.
 * `onIgnored` gets each one that is left out, because OpenSSL would take it for a CA and Go would not.
 *
 * @internal
 */
export function trustAuthorities(
  ca: NonNullable<Trust['ca']>,
  onIgnored?: (certificate: X509Certificate) => void,
): Trust {
  const anchors: string[] = []
  for (const block of splitPem(ca)) {
    const certificate = new X509Certificate(block)
    if (signsWithoutBeingAuthority(certificate) && !isRoot(certificate)) onIgnored?.(certificate)
    else anchors.push(block)
  }
  return { ca: anchors, allowPartialTrustChain: true }
}

/**
 * For `checkServerIdentity`, with the certificates that are trusted. Go looks only at subject alternative names
 * (RFC 9525). Node also falls back on the common name, which stands unless there is no root among them.
 *
 * @internal
 */
export function checkHostName(
  host: string,
  certificate: PeerCertificate,
  ca?: Trust['ca'],
): Error | undefined {
  if (isIP(host) !== 0) return checkServerIdentity(host, certificate)
  const names = (certificate.subjectaltname ?? '').toLowerCase().split(', ')
  const name = host.toLowerCase().replace(/\.$/, '')
  const wildcard = name.replace(/^[^.]+(?=\.)/, '*')
  if (names.includes(`dns:${name}`) || names.includes(`dns:${wildcard}`)) return undefined
  const refusal = checkServerIdentity(host, certificate)
  if (refusal !== undefined || !ca) return refusal
  if (splitPem(ca).some((block) => isRoot(new X509Certificate(block)))) return undefined
  const reason = `the certificate has no subject alternative name (SAN) for ${host}`
  return Object.assign(new Error(reason), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
}

function splitPem(ca: NonNullable<Trust['ca']>): readonly string[] {
  return [ca].flat().flatMap((pem) => Buffer.from(pem).toString().match(PEM_BLOCK) ?? [])
}

function isRoot(certificate: X509Certificate): boolean {
  return certificate.subject === certificate.issuer && certificate.verify(certificate.publicKey)
}

/** Where basic constraints are missing, OpenSSL lets one of two other extensions make a CA. */
function signsWithoutBeingAuthority({ raw }: X509Certificate): boolean {
  const der = raw.toString('hex')
  if (BASIC_CONSTRAINTS.test(der)) return false
  const [, flags = '00'] = KEY_USAGE.exec(der) ?? NETSCAPE_TYPE.exec(der) ?? []
  return (Number.parseInt(flags, 16) & MAY_SIGN) !== 0
}
