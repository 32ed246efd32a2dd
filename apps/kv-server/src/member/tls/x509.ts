/** Issues X.509 certificates (RFC 5280) for P-256 keys, signed with ECDSA. */
import { generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto'
import { isIP } from 'node:net'
import { AsnConvert, OctetString } from '@peculiar/asn1-schema'
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_subjectAltName,
  id_kp_clientAuth,
  id_kp_serverAuth,
  KeyUsage,
  KeyUsageFlags,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from '@peculiar/asn1-x509'

export interface CertificateRequest {
  readonly organization?: string
  readonly commonName?: string
  /** DNS names and IP addresses that the certificate is valid for. */
  readonly hosts?: readonly string[]
  readonly notBefore: Date
  readonly notAfter: Date
  /** The signing CA. Default: self-signed. */
  readonly issuer?: Issued
  /** Whether to issue a CA certificate. Default: false. */
  readonly isAuthority?: boolean
  /** Overrides the extensions derived from `hosts` and `isAuthority`. */
  readonly extensions?: readonly Extension[]
}

export interface Issued {
  readonly certificatePem: string
  readonly keyPem: string
  readonly key: KeyObject
  readonly subject: Name
}

export const ECDSA_WITH_SHA256: AlgorithmIdentifier = new AlgorithmIdentifier({
  algorithm: '1.2.840.10045.4.3.2',
})

const ORGANIZATION = '2.5.4.10'
const COMMON_NAME = '2.5.4.3'

/** Generates a key and issues a certificate for it. */
export function issueCertificate(request: CertificateRequest): Issued {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const subject = toSubject(request)
  const { issuer = { key: privateKey, subject }, notBefore, notAfter } = request
  const tbsCertificate = new TBSCertificate({
    version: Version.v3,
    serialNumber: serialNumber(),
    signature: ECDSA_WITH_SHA256,
    issuer: issuer.subject,
    validity: new Validity({ notBefore, notAfter }),
    subject,
    subjectPublicKeyInfo: AsnConvert.parse(
      publicKey.export({ type: 'spki', format: 'der' }),
      SubjectPublicKeyInfo,
    ),
    extensions: new Extensions([...(request.extensions ?? toExtensions(request))]),
  })
  const certificate = new Certificate({
    tbsCertificate,
    signatureAlgorithm: ECDSA_WITH_SHA256,
    signatureValue: signStructure(tbsCertificate, issuer.key),
  })
  return {
    certificatePem: pem('CERTIFICATE', certificate),
    keyPem: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    key: privateKey,
    subject,
  }
}

/** Signs the DER encoding of an ASN.1 structure. */
export function signStructure(body: object, key: KeyObject): ArrayBuffer {
  return toArrayBuffer(sign('sha256', new Uint8Array(AsnConvert.serialize(body)), key))
}

export function pem(label: string, structure: object): string {
  const base64 = Buffer.from(AsnConvert.serialize(structure)).toString('base64')
  const lines = base64.match(/.{1,64}/g) ?? []
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n')
}

function toSubject({ organization, commonName }: CertificateRequest): Name {
  const part = (type: string, text: string | undefined): readonly RelativeDistinguishedName[] => {
    if (text === undefined) return []
    const value = new AttributeValue({ utf8String: text })
    return [new RelativeDistinguishedName([new AttributeTypeAndValue({ type, value })])]
  }
  return new Name([...part(ORGANIZATION, organization), ...part(COMMON_NAME, commonName)])
}

function toExtensions({ hosts = [], isAuthority = false }: CertificateRequest): Extension[] {
  const usage = isAuthority
    ? KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign
    : KeyUsageFlags.digitalSignature | KeyUsageFlags.keyEncipherment
  const extensions = [
    extension(id_ce_basicConstraints, new BasicConstraints({ cA: isAuthority }), true),
    extension(id_ce_keyUsage, new KeyUsage(usage), true),
  ]
  if (!isAuthority)
    extensions.push(
      extension(id_ce_extKeyUsage, new ExtendedKeyUsage([id_kp_serverAuth, id_kp_clientAuth])),
    )
  if (hosts.length > 0)
    extensions.push(
      extension(id_ce_subjectAltName, new SubjectAlternativeName(hosts.map(generalName))),
    )
  return extensions
}

export function extension(extnID: string, value: object, critical = false): Extension {
  return new Extension({
    extnID,
    critical,
    extnValue: new OctetString(AsnConvert.serialize(value)),
  })
}

function generalName(host: string): GeneralName {
  switch (isIP(host)) {
    case 0:
      return new GeneralName({ dNSName: host })
    case 6:
      // The ASN.1 library misparses IPv4-mapped addresses such as `::ffff:1.2.3.4`. Use the URL
      // parser to convert them to hexadecimal notation.
      return new GeneralName({ iPAddress: new URL(`http://[${host}]`).hostname.slice(1, -1) })
    default:
      return new GeneralName({ iPAddress: host })
  }
}

/**
 * Generates a random 16-byte serial number. The first byte is adjusted so that the DER integer is
 * positive and has no leading zeros.
 */
function serialNumber(): ArrayBuffer {
  const serial = randomBytes(16)
  serial[0] = ((serial[0] ?? 0) & 0x3f) | 0x40
  return toArrayBuffer(serial)
}

function toArrayBuffer(bytes: Uint8Array): ArrayBuffer {
  return Uint8Array.from(bytes).buffer
}
