/** Reads the certificates in TLS options. */
import type { X509Certificate } from 'node:crypto'
import type { PeerCertificate, SecureContextOptions } from 'node:tls'

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/** Returns the first certificate of `chain` with its issuers, which may be in `bundle`. */
export function findChain(
  chain: readonly X509Certificate[],
  bundle: readonly X509Certificate[],
): X509Certificate[] {
  const candidates = latestFirst([...bundle, ...chain])
  const found = new Set(chain.slice(0, 1))
  for (const each of found) {
    const issuer = candidates.find((candidate) => each.checkIssued(candidate))
    if (issuer !== undefined) found.add(issuer)
  }
  return [...found]
}

export function latestFirst(certificates: readonly X509Certificate[]): X509Certificate[] {
  return certificates.toSorted((a, b) => endOf(b) - endOf(a))
}

/** Reads PEM data in any form that Node's TLS options accept. */
export function parseCertificates(option: unknown): X509Certificate[] {
  const nodeCrypto = process.getBuiltinModule('node:crypto')
  const texts = [option ?? []].flat().map(decodePem)
  return (texts.join().match(PEM_CERTIFICATE) ?? []).flatMap((pem) => {
    try {
      return [new nodeCrypto.X509Certificate(pem)]
    } catch {
      // Node ignores an invalid CA too, and rejects an invalid certificate when it listens.
      return []
    }
  })
}

/** Returns the certificate in a `pfx` option, or nothing if it is invalid. Node does not expose its CAs. */
export function parsePfx({
  pfx,
  passphrase,
}: {
  readonly pfx?: unknown
  readonly passphrase?: unknown
}): X509Certificate[] {
  const nodeCrypto = process.getBuiltinModule('node:crypto')
  const tls = process.getBuiltinModule('node:tls')
  try {
    const secureContext = tls.createSecureContext({ pfx, passphrase } as SecureContextOptions)
    const socket = new tls.TLSSocket(undefined as never, { secureContext })
    const { raw } = socket.getCertificate() as PeerCertificate
    socket.destroy()
    return [new nodeCrypto.X509Certificate(raw)]
  } catch {
    // Node reports the error when it listens.
    return []
  }
}

/** Returns a string or a buffer as a string, and an empty string for any other value. */
export function decodePem(pem: unknown): string {
  if (typeof pem === 'string') return pem
  if (!ArrayBuffer.isView(pem)) return ''
  return new TextDecoder().decode(new Uint8Array(pem.buffer, pem.byteOffset, pem.byteLength))
}

export function endOf({ validTo }: X509Certificate): number {
  return toMs(validTo)
}

export function toMs(time: string): number {
  // eslint-disable-next-line no-restricted-globals -- parsing does not read the clock
  return Date.parse(time)
}
