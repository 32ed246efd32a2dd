/**
 * Sniffs the first bytes of a connection to detect TLS and the HTTP/2 preface (RFC 9113, section
 * 3.4).
 */
import type { Socket } from 'node:net'

const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1')

export interface ProtocolHandlers {
  /** Called for an HTTP/2 connection. `rest` contains the bytes after the preface. */
  http2(rest: Uint8Array): void
  /** Called for any other protocol, after the sniffed bytes are pushed back onto the socket. */
  other(): void
}

/** The first byte of a TLS handshake (RFC 8446, section 5.1); no text protocol starts with it. */
const TLS_HANDSHAKE = 0x16

/**
 * Peeks at the first byte and passes the socket to the TLS or plaintext handler. Closes the socket
 * if no data arrives within `timeoutMs`.
 */
export function detectTls(
  socket: Socket,
  timeoutMs: number,
  handlers: Readonly<Record<'tls' | 'plain', (socket: Socket) => void>>,
): void {
  const timer = setTimeout(() => socket.destroy(), timeoutMs)
  socket.once('close', () => clearTimeout(timer))
  socket.once('data', (bytes: Uint8Array) => {
    clearTimeout(timer)
    socket.pause()
    socket.unshift(bytes)
    if (bytes[0] === TLS_HANDSHAKE) return handlers.tls(socket)
    handlers.plain(socket)
    socket.resume()
  })
}

/** Reads until the protocol is known. Closes the socket if that takes longer than `timeoutMs`. */
export function detectProtocol(
  socket: Socket,
  timeoutMs: number,
  handlers: ProtocolHandlers,
): void {
  let seen: Uint8Array = new Uint8Array(0)
  const timer = setTimeout(() => socket.destroy(), timeoutMs)
  const stop = (): void => {
    clearTimeout(timer)
    socket.off('data', detect).off('error', giveUp).off('end', giveUp).off('close', stop)
  }
  const giveUp = (): void => {
    stop()
    socket.on('error', () => {})
    socket.destroy()
  }
  const detect = (bytes: Uint8Array): void => {
    seen = seen.length === 0 ? bytes : Buffer.concat([seen, bytes])
    const length = Math.min(seen.length, PREFACE.length)
    if (PREFACE.compare(seen, 0, length, 0, length) !== 0) {
      stop()
      socket.pause()
      socket.unshift(seen)
      handlers.other()
      // The handler has attached its listeners by now.
      socket.resume()
    } else if (length === PREFACE.length) {
      stop()
      handlers.http2(seen.subarray(length))
    }
  }
  socket.on('data', detect).on('error', giveUp).on('end', giveUp).on('close', stop)
}
