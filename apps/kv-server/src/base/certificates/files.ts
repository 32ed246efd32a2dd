/** Reads certificate, private key, CA and CRL files. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { isCertificateLabel } from '@coracle/cluster/internal'
import { OperatorError } from '../operator-error.ts'
import { type Block, blocksIn } from './pem.ts'
import { parseRevocationList, type RevocationList } from './revoked.ts'

/** A TLS file is missing, unreadable or invalid. The message includes the path. */
export class CertificateError extends OperatorError {
  override readonly name = 'CertificateError'
}

/** Returns a `catch` handler that appends the relevant flag names to a {@link CertificateError}. */
export function blameFlags(...flags: readonly string[]): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof CertificateError)) throw cause
    const names = flags.map((flag) => `--${flag}`).join(' and ')
    throw new CertificateError(`${cause.message}; see ${names}`, { cause })
  }
}

export interface PairFiles {
  readonly certFile: string
  readonly keyFile: string
}

/** A certificate and its key, PEM-encoded regardless of the file format. */
export interface Pair {
  /** The certificate chain, including intermediate certificates. */
  readonly cert: string
  readonly key: string
}

/** Reads a certificate and its key. Rejects with a {@link CertificateError}. */
export async function readPair({ certFile, keyFile }: PairFiles): Promise<Pair> {
  // Read the certificate before the key, so that the error is deterministic if both files are
  // invalid.
  const certificates = await readCertificates(certFile)
  const key = await readKey(keyFile)
  if (certificates[0]?.certificate.checkPrivateKey(key) !== true)
    throw new CertificateError(
      `the certificate in ${certFile} does not match the key in ${keyFile}`,
    )
  return {
    cert: certificates.map(({ certificate }) => String(certificate)).join(''),
    key: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

/** Reads CA certificates from a file. Rejects with a {@link CertificateError}. */
export async function readAuthorities(file: string): Promise<string> {
  return (await readCertificates(file)).map(({ pem }) => pem).join('')
}

/** Reads all certificate revocation lists in a file. Rejects with a {@link CertificateError}. */
export async function readRevoked(file: string): Promise<readonly RevocationList[]> {
  const blocks = await readBlocks(file)
  const found = blocks.filter(({ label }) => label === null || label === 'X509 CRL')
  if (found.length === 0)
    throw new CertificateError(
      `${file} contains no certificate revocation list${describeFoundBlocks(blocks)}`,
    )
  return Promise.all(
    found.map(({ der, line }) =>
      parseRevocationList(der).catch((cause: unknown) => {
        const why = cause instanceof RangeError ? `: ${cause.message}` : ''
        throw new CertificateError(
          `the revocation list at line ${line} of ${file} is invalid${why}`,
          {
            cause,
          },
        )
      }),
    ),
  )
}

interface StoredCertificate {
  readonly certificate: X509Certificate
  /** Keeps the settings of a TRUSTED CERTIFICATE block, with which OpenSSL limits a CA to clients or to servers. */
  readonly pem: string
}

/** Rejects if the file contains no certificate. */
export async function readCertificates(file: string): Promise<readonly StoredCertificate[]> {
  const blocks = await readBlocks(file)
  const found = blocks.filter(({ label }) => label === null || isCertificateLabel(label))
  if (found.length === 0)
    throw new CertificateError(`${file} contains no certificate${describeFoundBlocks(blocks)}`)
  return found.map(({ label, der, text, line }) => {
    try {
      const trusted = label === 'TRUSTED CERTIFICATE' ? text : undefined
      const certificate = new X509Certificate(trusted ?? der)
      return { certificate, pem: trusted ?? String(certificate) }
    } catch (cause) {
      throw new CertificateError(
        `the certificate at line ${line} of ${file} is invalid or incomplete: correct or delete it`,
        { cause },
      )
    }
  })
}

async function readKey(file: string): Promise<KeyObject> {
  const blocks = await readBlocks(file)
  const block = blocks.find(({ label }) => label === null || label.endsWith('PRIVATE KEY'))
  if (block === undefined)
    throw new CertificateError(`${file} contains no private key${describeFoundBlocks(blocks)}`)
  if (block.isEncrypted)
    throw new CertificateError(
      `the key in ${file} is encrypted, which is not supported: decrypt it with openssl pkey -in ${file} -out NEW`,
    )
  for (const type of ['pkcs8', 'pkcs1', 'sec1'] as const)
    try {
      return createPrivateKey({ key: Buffer.from(block.der), format: 'der', type })
    } catch {
      // Try the next key format, because the PEM label may be wrong.
    }
  throw new CertificateError(`the private key in ${file} is invalid`)
}

async function readBlocks(file: string): Promise<readonly Block[]> {
  try {
    return blocksIn(await readFile(file))
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new CertificateError(`${file} cannot be read: ${why}`, { cause })
  }
}

/**
 * Lists the PEM block types that a file contains, for use in an error message. The list helps users
 * notice that they swapped the certificate and key files.
 */
function describeFoundBlocks(blocks: readonly Block[]): string {
  const labels = new Set(blocks.flatMap(({ label }) => label ?? []))
  return labels.size === 0 ? '' : ` but ${[...labels].join(', ')}`
}
