/**
 * Two-phase graceful shutdown (RFC 9113, section 6.8). The first GOAWAY announces the shutdown, and
 * the second carries the last accepted stream id, so no in-flight call is lost.
 */
import { ErrorCode, FrameType } from '../http2/frames.ts'
import type { WriteBuffer } from '../http2/write-buffer.ts'

const LAST_STREAM_ID = 0x7fff_ffff
/**
 * Payload of the PING after the first GOAWAY; its ACK proves that the client has seen the GOAWAY.
 */
const SHUTDOWN_PING = Uint8Array.of(0x67, 0x6f, 0x69, 0x6e, 0x67, 0, 0, 0)

export class GracefulShutdown {
  readonly #buffer: WriteBuffer
  #hasBegun = false
  /** Streams above this id are ignored. */
  #lastStreamId = LAST_STREAM_ID

  constructor(buffer: WriteBuffer) {
    this.#buffer = buffer
  }

  /** Whether the final GOAWAY was sent. The connection closes once open calls have drained. */
  get isFinal(): boolean {
    return this.#lastStreamId !== LAST_STREAM_ID
  }

  /** Whether the stream was opened after the final GOAWAY. The client will retry it elsewhere. */
  isIgnored(streamId: number): boolean {
    return streamId > this.#lastStreamId
  }

  /** Sends the first GOAWAY, with the maximum stream id, followed by a PING. */
  begin(): void {
    if (this.#hasBegun) return
    this.#hasBegun = true
    this.#buffer.goAway(LAST_STREAM_ID, ErrorCode.NO_ERROR)
    this.#buffer.frame(FrameType.PING, 0, 0, SHUTDOWN_PING)
  }

  /** Whether a PING ACK matches the shutdown PING. */
  isAcknowledgedBy(firstByte: number | undefined): boolean {
    return this.#hasBegun && firstByte === SHUTDOWN_PING[0]
  }

  /** Sends the final GOAWAY. Any calls that raced with the first GOAWAY have arrived by now. */
  sendFinal(streamId: number): void {
    if (this.isFinal) return
    this.#lastStreamId = streamId
    this.#buffer.goAway(streamId, ErrorCode.NO_ERROR)
  }
}
