/**
 * Certificate verification. Chains that end at a root CA follow Node's rules, for compatibility
 * with existing clusters. Other chains and host names follow Go's rules, as in etcd and etcdctl.
 */
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate, type SecureContextOptions } from 'node:tls'
import { AsnConvert } from '@peculiar/asn1-schema'
import * as x509 from '@peculiar/asn1-x509'

type Trust = Pick<SecureContextOptions, 'ca' | 'allowPartialTrustChain'>

interface Authority {
  /** The PEM block, which can also have trust settings. */
  readonly block: string
  readonly certificate: X509Certificate
}

/** Matches a block with the text before it on its line, or else the first line of DER content outside any block. */
const PEM_BLOCK =
  /(?<=^|-----)(.*?)(-----BEGIN ([A-Z0-9 ]+)-----(?:(?!-----BEGIN )[\s\S])*?-----END \3-----)|^[ \t]*MI[A-Za-z0-9+/]{58}/gm
const CERTIFICATE_LABEL = /^(?:X509 |TRUSTED )?CERTIFICATE$/
const NETSCAPE_TYPE = '2.16.840.1.113730.1.1'

/**
 * Returns TLS options that use each certificate as a trust anchor, whether root, intermediate or
 * leaf. By default, OpenSSL requires a root. Certificates that OpenSSL treats as CAs but Go does
 * not are skipped and passed to `onIgnored`.
 */
export function trustAuthorities(
  ca: NonNullable<Trust['ca']>,
  onIgnored?: (certificate: X509Certificate) => void,
): Trust {
  const authorities = parsePem(ca)
  if (authorities.length === 0)
    throw new TypeError(
      'tls.ca contains no certificate: pass PEM text in UTF-8, in which -----BEGIN CERTIFICATE----- starts a line',
    )
  const anchors: string[] = []
  for (const { block, certificate } of authorities) {
    if (signsWithoutBeingAuthority(certificate)) onIgnored?.(certificate)
    else anchors.push(block)
  }
  return { ca: anchors, allowPartialTrustChain: true }
}

/**
 * Implements `checkServerIdentity`. Matches subject alternative names as Go does (RFC 9525). Node's
 * common name fallback is allowed only if `ca` is omitted or includes a root CA.
 */
export function checkHostName(
  host: string,
  certificate: PeerCertificate,
  ca?: Trust['ca'],
): Error | undefined {
  if (isIP(host) !== 0) return checkAddress(host, certificate)
  const names = (certificate.subjectaltname ?? '').toLowerCase().split(', ')
  const name = host.toLowerCase().replace(/\.$/, '')
  const wildcard = name.replace(/^[^.]+(?=\.)/, '*')
  if (names.includes(`dns:${name}`) || names.includes(`dns:${wildcard}`)) return undefined
  const refusal = checkServerIdentity(host, certificate)
  if (refusal !== undefined || !ca) return refusal
  if (parsePem(ca).some((each) => isRoot(each.certificate))) return undefined
  const reason = `the certificate has no subject alternative name (SAN) for ${host}`
  return Object.assign(new Error(reason), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
}

/**
 * Some releases of Node, such as 24.18, never match an IPv6 address (nodejs/node#64144), so OpenSSL
 * decides on an IPv6 address that Node rejects.
 */
function checkAddress(host: string, certificate: PeerCertificate): Error | undefined {
  const mismatch = checkServerIdentity(host, certificate)
  if (mismatch === undefined || isIP(host) !== 6) return mismatch
  // A certificate cannot contain a zone, such as the `%eth0` of a link-local address.
  const address = host.replace(/%.*/, '')
  return new X509Certificate(certificate.raw).checkIP(address) === undefined ? mismatch : undefined
}

/** As in OpenSSL, text before BEGIN on the same line disables a block. Throws a TypeError if a block is damaged. */
function parsePem(ca: NonNullable<Trust['ca']>): readonly Authority[] {
  return [ca].flat().flatMap((pem, at) => {
    const text = Buffer.from(pem).toString()
    const name = Array.isArray(ca) ? `tls.ca[${at}]` : 'tls.ca'
    return [...text.matchAll(PEM_BLOCK)].flatMap((match) => {
      const { 1: prefix = '', 2: block, 3: label = '', index } = match
      const damaged = (flaw: string, options?: ErrorOptions): TypeError => {
        // Without a block, the match starts on the line after BEGIN.
        const line = text.slice(0, index).split('\n').length - (block === undefined ? 1 : 0)
        return new TypeError(
          `the PEM block at line ${Math.max(1, line)} of ${name} ${flaw}: correct or delete the block`,
          options,
        )
      }
      if (block === undefined || /^-+$/.test(prefix.trim()))
        throw damaged('has no valid BEGIN or END line')
      if (prefix.trim() !== '' || !CERTIFICATE_LABEL.test(label)) return []
      try {
        return { block, certificate: new X509Certificate(block) }
      } catch (cause) {
        throw damaged('is not a valid certificate', { cause })
      }
    })
  })
}

function isRoot(certificate: X509Certificate): boolean {
  return certificate.subject === certificate.issuer && certificate.verify(certificate.publicKey)
}

/** Without Basic Constraints, OpenSSL infers CA status from Key Usage or Netscape Cert Type. */
function signsWithoutBeingAuthority(certificate: X509Certificate): boolean {
  if (certificate.ca || isRoot(certificate)) return false
  const { extensions } = AsnConvert.parse(certificate.raw, x509.Certificate).tbsCertificate
  const find = (id: string) => extensions?.find(({ extnID }) => extnID === id)
  const usage = find(x509.id_ce_keyUsage) ?? find(NETSCAPE_TYPE)
  if (usage === undefined || find(x509.id_ce_basicConstraints)) return false
  // Netscape's `sslCA` bit has the position of `keyCertSign`.
  return AsnConvert.parse(usage.extnValue, x509.KeyUsage).toJSON().includes('keyCertSign')
}
