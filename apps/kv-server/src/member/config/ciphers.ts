/** Converts IANA cipher suite names, which Go uses, to OpenSSL names. */
import { getCiphers } from 'node:tls'

const AVAILABLE: ReadonlySet<string> = new Set(getCiphers())

/** Returns the OpenSSL name of a cipher suite, or null if OpenSSL does not support it. */
export function openSslName(suite: string): string | null {
  const name = suite
    // TLS 1.3 suite names need no conversion.
    .replace(/^TLS_(.*)_WITH_(.*)$/, (_, exchange: string, cipher: string) =>
      [...(exchange === 'RSA' ? [] : [exchange]), cipher]
        .join('_')
        .replace(/AES_(\d+)/, 'AES$1')
        .replace(/_CBC_SHA/, '_SHA')
        .replace(/POLY1305_SHA256$/, 'POLY1305')
        .replaceAll('_', '-'),
    )
  return AVAILABLE.has(name.toLowerCase()) ? name : null
}

/**
 * Weak cipher suites that etcd supports but OpenSSL disables. They are ignored in `--cipher-suites`
 * instead of causing an error.
 */
const TOO_WEAK = /^TLS_(?:RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_(?:RC4_128|3DES_EDE_CBC)_SHA$/

/** Whether a cipher suite is supported by etcd but disabled in OpenSSL. */
export function isTooWeak(suite: string): boolean {
  return TOO_WEAK.test(suite)
}
