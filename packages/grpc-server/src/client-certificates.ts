/** Tracks TLS client certificates so that they can be reported when a client is rejected. */
import { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import type { Server } from 'node:tls'

/**
 * Returns a function that looks up a socket's client certificate. When Node rejects a certificate,
 * it discards both the certificate and the remote address before emitting `tlsClientError`. The
 * `keylog` event is used only as a hook to capture them during the handshake.
 */
export function trackClientCertificates(
  server: Server,
): (socket: Socket) => X509Certificate | undefined {
  const certificates = new WeakMap<Socket, Uint8Array | undefined>()
  // Reading `remoteAddress` before the socket closes makes Node cache it.
  server.on('keylog', (_line, socket) => socket.remoteAddress)
  server.on('keylog', (_line, socket) => {
    if (certificates.has(socket)) return
    certificates.set(socket, undefined)
    // Before Node 24, `getPeerX509Certificate` returns the chain only once, and `checkClient` needs it.
    socket.prependOnceListener('secure', () =>
      certificates.set(socket, socket.getPeerCertificate()?.raw),
    )
  })
  return (socket) => {
    const der = certificates.get(socket)
    return der && new X509Certificate(der)
  }
}
