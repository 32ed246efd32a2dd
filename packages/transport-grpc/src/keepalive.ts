/**
 * Detects dead connections on bulk calls. The built-in grpc-js keepalive is unsuitable: its pings
 * queue behind the data and time out, which would close a slow but healthy connection.
 */
import type { ClientDuplexStream, ServerDuplexStream } from '@grpc/grpc-js'
import type { Bytes } from './service.ts'

const MAX_SILENT_INTERVALS = 4
/** A `Frame` without a payload. */
const KEEPALIVE: Bytes = new Uint8Array(0)

export function isKeepalive(frame: Bytes): boolean {
  return frame.byteLength === 0
}

/**
 * Sends keepalive frames until the call closes. They flow from server to client, so they never
 * queue behind bulk data.
 */
export function sendKeepalives(call: ServerDuplexStream<Bytes, Bytes>, intervalMs: number): void {
  const timer = setInterval(() => {
    if (call.writable && call.writableLength === 0) call.write(KEEPALIVE)
  }, intervalMs).unref()
  for (const event of ['finish', 'close']) call.once(event, () => clearInterval(timer))
}

/** Calls `onTimeout` if the server stops sending frames while the call is established. */
export function expectKeepalives(
  call: ClientDuplexStream<Bytes, Bytes>,
  intervalMs: number,
  onTimeout: (why: string) => void,
): void {
  let frames = 0
  call.on('data', () => (frames += 1))
  call.once('metadata', () => {
    const stop = watchProgress(
      () => frames,
      intervalMs,
      () => onTimeout('keepalive timeout: no data from the peer'),
    )
    call.once('status', stop)
  })
}

/**
 * Calls `onStall` once if `poll` returns the same value for several intervals. Counting intervals
 * keeps a pause of this process from looking like a stall. Returns a function that stops watching.
 */
export function watchProgress(
  poll: () => number,
  intervalMs: number,
  onStall: () => void,
): () => void {
  let previous = 0
  let silentIntervals = 0
  const timer = setInterval(() => {
    const current = poll()
    silentIntervals = current === previous ? silentIntervals + 1 : 0
    previous = current
    if (silentIntervals < MAX_SILENT_INTERVALS) return
    clearInterval(timer)
    onStall()
  }, intervalMs).unref()
  return () => clearInterval(timer)
}
