/** The interfaces between a stream and its connection, for gRPC calls and HTTP requests alike. */
import type { Expiring } from '../grpc/deadlines.ts'
import type { Status } from '../grpc/status.ts'
import type { ReceiveWindow } from './receive-window.ts'
import type { PendingData } from './send-queue.ts'

export interface Http2Stream extends Expiring {
  readonly id: number
  readonly received: ReceiveWindow
  /**
   * Flow-control window for sending; negative after the client has reduced its initial window size.
   */
  sendWindow: number
  /** The response HEADERS were sent. */
  hasSentHeaders: boolean
  /** The client has ended its side of the stream. */
  readonly isHalfClosed: boolean
  /** The stream is closed in both directions. */
  readonly isClosed: boolean
  readonly queue: PendingData | null
  readonly queuedBytes: number
  /**
   * Called after the connection has sent a part of the queue; `sent` are the callbacks of completed
   * messages.
   */
  afterSending(sent: readonly (() => void)[]): void
  /** Receives the payload of a DATA frame. */
  takeData(bytes: Uint8Array, start: number, end: number): void
  /** Restores the receive window with a WINDOW_UPDATE if it is due. */
  credit(): void
  /** The client has sent END_STREAM. */
  halfClose(): void
  /** The client has reset the stream, or the connection has closed. */
  cancel(): void
  /** The shutdown timeout has passed, and the connection closes next. Sends `status` if it can. */
  terminate(status: Status): void
  /** Resets the stream with this error code. */
  abort(code: number): void
  /** Releases all resources. */
  close(): void
}

/** The connection as seen by any stream. */
export interface StreamConnection {
  readonly windowBytes: number
  readonly maxQueuedBytes: number
  /** Sends the queue of the stream as soon as flow control allows. */
  scheduleSend(stream: Http2Stream): void
  sendReset(stream: Http2Stream, code: number): void
  sendWindowUpdate(stream: Http2Stream, bytes: number): void
  /**
   * Reserves (or with a negative number releases) receive buffer of the connection; false if it is
   * exhausted.
   */
  reserveBuffer(bytes: number): boolean
  /** Removes a closed stream. */
  remove(stream: Http2Stream): void
}
