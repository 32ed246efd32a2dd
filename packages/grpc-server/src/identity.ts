/** Who is at the other end of a connection. */
import type { Socket } from 'node:net'
import { type PeerCertificate, TLSSocket } from 'node:tls'

/** @internal */
export interface Identity {
  /** `address:port` of the client. */
  readonly peer: string
  /** The common name of its certificate, if one was presented and verified. */
  readonly commonName: string | undefined
}

export function identityOf(socket: Partial<Socket>): Identity {
  const { remoteAddress = 'unknown', remotePort = 0 } = socket
  const host = remoteAddress.includes(':') ? `[${remoteAddress}]` : remoteAddress
  return { peer: `${host}:${remotePort}`, commonName: commonNameOf(socket) }
}

function commonNameOf(socket: Partial<Socket>): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized || socket.destroyed) return undefined
  return findCommonName(socket.getPeerCertificate())
}

/**
 * Who a certificate says that its holder is. Of several common names, the last counts, as in Go's
 * `pkix.Name`: a directory issues `CN=Users, CN=alice`.
 *
 * @internal
 */
export function findCommonName(certificate: PeerCertificate): string | undefined {
  // Against its type, it is empty without a certificate, and a subject has any number of names.
  const { subject } = certificate as { subject?: { CN?: string | string[] } }
  return [subject?.CN].flat().at(-1)
}
