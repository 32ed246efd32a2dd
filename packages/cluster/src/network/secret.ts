/**
 * Mutual TLS from a shared secret. Every member derives the same Ed25519 key and self-signed
 * certificate from the secret, and trusts only that certificate. Unlike TLS-PSK, this approach
 * works with any transport that accepts certificates.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  hkdfSync,
  sign,
  X509Certificate,
} from 'node:crypto'
import type { TlsMaterial } from '@coracle/transport-tcp'
import { AsnConvert } from '@peculiar/asn1-schema'
import * as x509 from '@peculiar/asn1-x509'

/**
 * A shared secret of at least 32 random bytes or characters. Generate one with
 * `openssl rand -hex 32`.
 */
export type Secret = string | Uint8Array

/**
 * Minimum secret length. Anyone who connects can see the derived certificate, and could use it to
 * brute-force a short secret offline.
 */
const MIN_SECRET_LENGTH = 32

const COMMON_NAME = '2.5.4.3'
const ED25519 = '1.3.101.112'
/** PKCS #8 header that precedes a 32-byte Ed25519 private key (RFC 8410, section 7). */
const PKCS8_PREFIX = '302e020100300506032b657004220420'

/**
 * Derives TLS options from the secrets. The member authenticates with the first secret, and accepts
 * peers that use any secret in the list.
 */
export function tlsFromSecrets(secrets: readonly Secret[]): TlsMaterial {
  const identities = secrets.map(deriveIdentity)
  if (identities.length === 0) throw new RangeError('secret must not be an empty list')
  return {
    ...identities[0],
    ca: identities.map(({ cert }) => cert),
    minVersion: 'TLSv1.3',
    // Skip host name verification, because the certificate has no host name. This is safe because
    // only certificates derived from the secrets are trusted.
    checkServerIdentity: () => undefined,
    // Use a placeholder server name. gRPC would otherwise send the peer's IP address, which SNI
    // does not allow (RFC 6066).
    servername: 'coracle.invalid',
  }
}

function deriveIdentity(secret: Secret): { readonly key: string; readonly cert: string } {
  if (typeof secret !== 'string' && !(secret instanceof Uint8Array))
    throw new TypeError('secret must be a string, a Uint8Array, or a list of them')
  if (secret.length < MIN_SECRET_LENGTH)
    throw new RangeError(
      `secret must have at least ${MIN_SECRET_LENGTH} random bytes or characters, not ` +
        `${secret.length}: make one with \`openssl rand -hex 32\``,
    )
  const seed = new Uint8Array(hkdfSync('sha256', secret, '', 'coracle peer key', 32))
  const pkcs8 = Buffer.concat([Buffer.from(PKCS8_PREFIX, 'hex'), seed])
  const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' })
  const tbsCertificate = unsigned(createPublicKey(key).export({ type: 'spki', format: 'der' }))
  const signature = sign(null, new Uint8Array(AsnConvert.serialize(tbsCertificate)), key)
  const certificate = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm: tbsCertificate.signature,
    signatureValue: Uint8Array.from(signature).buffer,
  })
  return {
    key: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
    cert: new X509Certificate(new Uint8Array(AsnConvert.serialize(certificate))).toString(),
  }
}

/**
 * Builds the unsigned certificate. The output must be identical in every release, because peers
 * compare certificates byte for byte.
 */
function unsigned(publicKey: Uint8Array): x509.TBSCertificate {
  // OpenSSL looks up trusted certificates by subject, so each secret needs a unique subject.
  const utf8String = createHash('sha256').update(publicKey).digest('hex')
  const value = new x509.AttributeValue({ utf8String })
  const commonName = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value })
  const subject = new x509.Name([new x509.RelativeDistinguishedName([commonName])])
  // eslint-disable-next-line no-restricted-globals -- constants, not the clock
  const validity = { notBefore: new Date(0), notAfter: new Date('9999-12-31T23:59:59Z') }
  return new x509.TBSCertificate({
    version: x509.Version.v3,
    serialNumber: Uint8Array.of(1).buffer,
    signature: new x509.AlgorithmIdentifier({ algorithm: ED25519 }),
    issuer: subject,
    subject,
    validity: new x509.Validity(validity),
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, x509.SubjectPublicKeyInfo),
  })
}
