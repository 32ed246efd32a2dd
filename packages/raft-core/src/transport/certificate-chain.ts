/** Reads the certificates in TLS options. */
import { builtinModule } from '../builtin.ts'

const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

export interface Certificate {
  readonly subject?: string
  readonly fingerprint256: string
  readonly validFrom: string
  readonly validTo: string
  readonly keyUsage?: readonly string[] | undefined
  checkIssued(issuer: Certificate): boolean
}

interface NodeCrypto {
  readonly X509Certificate: new (encoded: string | Uint8Array) => Certificate
}

interface NodeTls {
  createSecureContext(options: object): unknown
  readonly TLSSocket: new (
    socket: undefined,
    options: object,
  ) => { getCertificate(): { readonly raw: Uint8Array }; destroy(): void }
}

/** Returns the first certificate of `chain` with its issuers, which may be in `bundle`. */
export function findChain(
  chain: readonly Certificate[],
  bundle: readonly Certificate[],
): Certificate[] {
  const candidates = latestFirst([...bundle, ...chain])
  const found = new Set(chain.slice(0, 1))
  for (const each of found) {
    const issuer = candidates.find((candidate) => each.checkIssued(candidate))
    if (issuer !== undefined) found.add(issuer)
  }
  return [...found]
}

export function latestFirst(certificates: readonly Certificate[]): Certificate[] {
  return certificates.toSorted((a, b) => endOf(b) - endOf(a))
}

/** Reads PEM data in any form that Node's TLS options accept. */
export function parseCertificates(option: unknown): Certificate[] {
  const { X509Certificate } = builtinModule('node:crypto') as NodeCrypto
  const texts = [option ?? []].flat().map(decodePem)
  return (texts.join().match(PEM_CERTIFICATE) ?? []).flatMap((pem) => {
    try {
      return [new X509Certificate(pem)]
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
}): Certificate[] {
  const { X509Certificate } = builtinModule('node:crypto') as NodeCrypto
  const tls = builtinModule('node:tls') as NodeTls
  try {
    const secureContext = tls.createSecureContext({ pfx, passphrase })
    const socket = new tls.TLSSocket(undefined, { secureContext })
    const { raw } = socket.getCertificate()
    socket.destroy()
    return [new X509Certificate(raw)]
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

export function endOf({ validTo }: Certificate): number {
  return toMs(validTo)
}

export function toMs(time: string): number {
  // eslint-disable-next-line no-restricted-globals -- parsing does not read the clock
  return Date.parse(time)
}
