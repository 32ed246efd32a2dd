/** Identifies the client of a connection. */
import type { Socket } from 'node:net'
import { type PeerCertificate, TLSSocket } from 'node:tls'

export interface Identity {
  /** `address:port` of the client. */
  readonly peer: string
  /** The common name of the verified client certificate, if any. */
  readonly commonName: string | undefined
}

export function identityOf(socket: Partial<Socket>): Identity {
  const { remoteAddress = 'unknown', remotePort = 0 } = socket
  // A dual-stack listener reports an IPv4 client as `::ffff:a.b.c.d`.
  const address = remoteAddress.replace(/^::ffff:(?=\d+\.)/, '')
  const host = address.includes(':') ? `[${address}]` : address
  return { peer: `${host}:${remotePort}`, commonName: commonNameOf(socket) }
}

function commonNameOf(socket: Partial<Socket>): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized || socket.destroyed) return undefined
  return findCommonName(socket.getPeerCertificate())
}

/**
 * Returns the certificate subject's common name. If there are several, as in the directory name
 * `CN=Users, CN=alice`, the last is used, matching Go's `pkix.Name`.
 */
export function findCommonName(certificate: PeerCertificate): string | undefined {
  // Node's types are inaccurate: `subject` is absent without a certificate, and `CN` may be an
  // array.
  const { subject } = certificate as { subject?: { CN?: string | string[] } }
  return [subject?.CN].flat().at(-1)
}
