/**
 * Certificate revocation lists (RFC 5280, section 5). As in etcd, only the serial numbers are used.
 * The list's expiry date is not enforced, because an expired list would otherwise lock out every
 * client.
 */
import type { X509Certificate } from 'node:crypto'
import type { CertificateList } from '@peculiar/asn1-x509'

/** The serial numbers of revoked certificates, in hexadecimal without leading zeros. */
export type Revoked = ReadonlySet<string>

export interface RevocationList {
  readonly revoked: Revoked
  /** The date by which the CA will issue the next CRL, or null if unspecified. */
  readonly nextUpdate: Date | null
}

/** Parses a DER-encoded CRL. Returns null if the input is invalid. */
export async function parseRevocationList(der: Uint8Array): Promise<RevocationList | null> {
  const list = await listIn(der)
  if (list === null) return null
  const { revokedCertificates = [], nextUpdate } = list.tbsCertList
  return {
    revoked: new Set(
      revokedCertificates.map(({ userCertificate }) =>
        withoutZeros(Buffer.from(userCertificate).toString('hex')),
      ),
    ),
    nextUpdate: nextUpdate?.getTime() ?? null,
  }
}

async function listIn(der: Uint8Array): Promise<CertificateList | null> {
  const { AsnConvert } = await import('@peculiar/asn1-schema')
  const { CertificateList } = await import('@peculiar/asn1-x509')
  try {
    return AsnConvert.parse(der, CertificateList)
  } catch {
    return null
  }
}

export function isRevoked(certificate: X509Certificate, revoked: Revoked): boolean {
  return revoked.has(withoutZeros(certificate.serialNumber))
}

function withoutZeros(hex: string): string {
  return hex.toLowerCase().replace(/^0+/, '')
}
