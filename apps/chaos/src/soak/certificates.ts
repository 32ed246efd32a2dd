/** Renews the certificate and the CA of all processes. */
import { equal } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { renameSync, writeFileSync } from 'node:fs'
import { connect } from 'node:tls'
import { type Certified, certify } from '@coracle/tooling-test-support/certificates'
import { readTls, TIMEOUT_MS, tlsFilesIn } from './access.ts'

/**
 * Returns a function that rotates the certificate. The CA bundle trusts only the previous, current
 * and next certificates.
 */
export function certificateRenewal(directory: string): () => void {
  let serial = 0
  const issue = (): Certified => certify(`soak-${++serial}`, '127.0.0.1')
  let [current, next] = [issue(), issue()]
  return () => {
    const previous = current
    current = next
    next = issue()
    const contents = { ...current, ca: previous.cert + current.cert + next.cert }
    for (const name of ['ca', 'cert', 'key'] as const) {
      const file = tlsFilesIn(directory)[name]
      writeFileSync(`${file}.part`, contents[name])
      renameSync(`${file}.part`, file)
    }
  }
}

/** Rejects unless the port presents the latest certificate. */
export async function expectRenewed(port: number, directory: string): Promise<void> {
  const tls = readTls(directory)
  const socket = connect({ host: '127.0.0.1', port, ...tls })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(TIMEOUT_MS) })
    equal(socket.getPeerCertificate().fingerprint, new X509Certificate(tls.cert).fingerprint)
  } finally {
    socket.destroy()
  }
}
