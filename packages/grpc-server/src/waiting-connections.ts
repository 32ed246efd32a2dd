/**
 * Withholds the server's SETTINGS frame from new HTTP/2 connections. gRPC clients use a connection
 * only after that frame, so they send their calls to other servers in the meantime. Other HTTP/2
 * clients, such as probes, send a request without waiting, and are served immediately.
 */
import type { Socket } from 'node:net'
import { FRAME_HEADER_BYTES, FrameType } from './http2/frames.ts'

/** Beyond this limit, the oldest connection is closed, so that a new probe is never rejected. */
const MAX_CONNECTIONS = 1_000
/**
 * Some clients, such as npm's etcd3, queue calls on a connection without a deadline, and try another
 * server only when it closes. The wait exceeds grpc-go's connection timeout of 20 s, because each
 * closed connection raises a Go client's reconnection backoff.
 */
const MAX_WAIT_MS = 21_000
/** A waiting client sends only a few small frames. One that sends more is served. */
const MAX_BYTES = 4_096

type Serve = (socket: Socket, received: Uint8Array) => void

export class WaitingConnections {
  readonly #serve: Serve
  /** The function that stops the wait and serves the connection, oldest first. */
  readonly #waiting = new Map<Socket, () => void>()

  constructor(serve: Serve) {
    this.#serve = serve
  }

  /** `rest` contains the bytes that followed the connection preface. */
  add(socket: Socket, rest: Uint8Array): void {
    let received = Buffer.alloc(0)
    const drop = (): void => this.#drop(socket)
    const deadline = setTimeout(drop, MAX_WAIT_MS).unref()
    const release = (): void => {
      clearTimeout(deadline)
      this.#waiting.delete(socket)
      socket.off('data', read).off('end', drop).off('close', drop)
      if (!socket.destroyed) this.#serve(socket, received)
    }
    const read = (bytes: Uint8Array): void => {
      received = Buffer.concat([received, bytes])
      if (received.length > MAX_BYTES || needsResponse(received)) release()
    }
    this.#waiting.set(socket, release)
    socket.once('close', () => clearTimeout(deadline))
    socket.on('data', read).on('end', drop).on('close', drop)
    read(rest)
    const [oldest = socket] = this.#waiting.keys()
    if (this.#waiting.size > MAX_CONNECTIONS) this.#drop(oldest)
  }

  serveAll(): void {
    for (const release of this.#waiting.values()) release()
  }

  closeAll(): void {
    for (const socket of this.#waiting.keys()) this.#drop(socket)
  }

  #drop(socket: Socket): void {
    this.#waiting.delete(socket)
    socket.destroy()
  }
}

/** Whether the client has begun a request, or a frame that is too large to wait for. */
function needsResponse(frames: Buffer): boolean {
  let at = 0
  while (at + FRAME_HEADER_BYTES <= frames.length) {
    const length = frames.readUIntBE(at, 3)
    if (frames[at + 3] === FrameType.HEADERS || length > MAX_BYTES) return true
    at += FRAME_HEADER_BYTES + length
  }
  return false
}
