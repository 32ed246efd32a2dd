/** Tracks TLS client certificates so that they can be reported when a client is rejected. */
import type { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import type { Server } from 'node:tls'

/**
 * When Node rejects a client certificate, it drops the certificate and the remote address before it
 * emits `tlsClientError`. So both are read during the handshake, at the `keylog` event; the keys
 * themselves are ignored. Returns a lookup: the certificate presented on a socket, or undefined.
 */
export function trackClientCertificates(
  server: Server,
): (socket: Socket) => X509Certificate | undefined {
  const certificates = new WeakMap<Socket, X509Certificate | undefined>()
  // Reading `remoteAddress` before the socket closes makes Node cache it.
  server.on('keylog', (_line, socket) => socket.remoteAddress)
  server.on('keylog', (_line, socket) => {
    if (certificates.has(socket)) return
    certificates.set(socket, undefined)
    socket.prependOnceListener('secure', () =>
      certificates.set(socket, socket.getPeerX509Certificate()),
    )
  })
  return (socket) => certificates.get(socket)
}
