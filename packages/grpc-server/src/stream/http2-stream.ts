/** The interfaces between a stream and its connection, for gRPC calls and HTTP requests alike. */
import type { Expiring } from '../grpc/deadlines.ts'
import type { Status } from '../grpc/status.ts'
import type { ReceiveWindow } from './receive-window.ts'
import type { PendingData } from './send-queue.ts'

export interface Http2Stream extends Expiring {
  readonly id: number
  readonly received: ReceiveWindow
  /** The send window. It can go negative if the client reduces its initial window size. */
  sendWindow: number
  /** The response HEADERS were sent. */
  hasSentHeaders: boolean
  /** When a streamed response began, from `performance.now`. Null until then. */
  answeredAt: number | null
  /** The client has ended its side of the stream. */
  readonly isHalfClosed: boolean
  /** The stream is closed in both directions. */
  readonly isClosed: boolean
  readonly queue: PendingData | null
  readonly queuedBytes: number
  /** Called after queued data is sent. `sent` contains the callbacks of fully sent messages. */
  afterSending(sent: readonly (() => void)[]): void
  /** Receives the payload of a DATA frame. */
  takeData(bytes: Uint8Array, start: number, end: number): void
  /** Replenishes the receive window with a WINDOW_UPDATE if needed. */
  credit(): void
  /** Called when the client sends END_STREAM. */
  halfClose(): void
  /** Called when the client resets the stream or the connection closes. */
  cancel(): void
  /**
   * Called when the shutdown timeout expires, just before the connection closes. Sends `status` if
   * possible.
   */
  terminate(status: Status): void
  /** Resets the stream with this error code. */
  abort(code: number): void
  /** Releases all resources. */
  close(): void
}

/** The connection interface shared by all stream types. */
export interface StreamConnection {
  readonly windowBytes: number
  readonly maxQueuedBytes: number
  /** Sends the stream's queued data as soon as flow control allows. */
  scheduleSend(stream: Http2Stream): void
  sendReset(stream: Http2Stream, code: number): void
  sendWindowUpdate(stream: Http2Stream, bytes: number): void
  /**
   * Reserves receive buffer space, or releases it if `bytes` is negative. Returns false if the
   * connection's limit would be exceeded.
   */
  reserveBuffer(bytes: number): boolean
  /** Removes a closed stream. */
  remove(stream: Http2Stream): void
}
