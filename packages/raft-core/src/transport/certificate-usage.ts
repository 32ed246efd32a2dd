/**
 * Checks the extended key usage of certificates. Open connections outlive a renewal, so a wrong usage
 * would otherwise show only after several members have restarted.
 */
import type { X509Certificate } from 'node:crypto'
import { quote } from '../warnings/warnings.ts'
import { findChain, parseCertificates } from './certificate-chain.ts'

const USAGES = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const

export type CertificateUsage = keyof typeof USAGES

interface PemOptions {
  readonly cert?: unknown
  readonly ca?: unknown
}

/**
 * Returns the certificates and issuers that exclude `usage`. OpenSSL checks both. A certificate
 * without the extension, which Node calls `keyUsage`, is valid for all usages.
 */
export function findUnusableCertificates(
  { cert, ca }: PemOptions,
  usage: CertificateUsage,
): X509Certificate[] {
  return [cert]
    .flat()
    .flatMap((chain) => findChain(parseCertificates(chain), parseCertificates(ca)))
    .filter(({ keyUsage }: Partial<X509Certificate>) => keyUsage?.includes(USAGES[usage]) === false)
}

/** Returns a warning for each certificate or issuer that excludes `usage`. */
export function findUsageMistakes(tls: PemOptions, usage: CertificateUsage): string[] {
  const direction = usage === 'serverAuth' ? 'to' : 'from'
  const mistakes = findUnusableCertificates(tls, usage).map(
    ({ subject = '' }: Partial<X509Certificate>) =>
      `depends on the certificate ${quote(subject)}, whose extended key usage lacks ${usage}. Open connections keep working, but new ones ${direction} this node fail. Reissue it with ${usage}`,
  )
  // A self-signed certificate is also its own issuer.
  return [...new Set(mistakes)]
}
