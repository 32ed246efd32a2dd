/** Generates self-signed certificates and stores them in the data directory. */
import { X509Certificate } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { replaceFile } from '../data-dir/durable.ts'

export interface SelfSigned {
  readonly certFile: string
  readonly keyFile: string
  readonly hosts: readonly string[]
  readonly years: number
}

/**
 * Generates a certificate and key if either is missing or the certificate has expired. Resolves
 * with true if they were generated.
 */
export async function ensureSelfSigned(wanted: SelfSigned, now: Date): Promise<boolean> {
  if (await isGood(wanted, now)) return false
  const notAfter = new Date(now)
  notAfter.setUTCFullYear(now.getUTCFullYear() + wanted.years)
  const { issueCertificate } = await import('./x509.ts')
  const { certificatePem, keyPem } = issueCertificate({
    organization: 'coracle',
    hosts: wanted.hosts,
    notBefore: now,
    notAfter,
  })
  await mkdir(dirname(wanted.certFile), { recursive: true, mode: 0o700 })
  await replaceFile(wanted.keyFile, keyPem)
  await replaceFile(wanted.certFile, certificatePem)
  return true
}

async function isGood({ certFile, keyFile }: SelfSigned, now: Date): Promise<boolean> {
  try {
    const [certificate] = await Promise.all([readFile(certFile), readFile(keyFile)])
    return now < new Date(new X509Certificate(certificate).validTo)
  } catch {
    return false
  }
}
