/** Converts cipher suite names of the IANA, which Go uses, to those of OpenSSL. */
import { getCiphers } from 'node:tls'

const AVAILABLE: ReadonlySet<string> = new Set(getCiphers())

/** Null if OpenSSL does not support the suite. */
export function openSslName(suite: string): string | null {
  const name = suite
    // The names of TLS 1.3 are the same.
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

/** Suites that Go supports and OpenSSL disables as too weak. They are skipped, not errors. */
const TOO_WEAK = /^TLS_(?:RSA|ECDHE_RSA|ECDHE_ECDSA)_WITH_(?:RC4_128|3DES_EDE_CBC)_SHA$/

/** Whether etcd accepts a suite that OpenSSL disables. */
export function isTooWeak(suite: string): boolean {
  return TOO_WEAK.test(suite)
}
