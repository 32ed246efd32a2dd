/**
 * Assembles header blocks from HEADERS and CONTINUATION frames (RFC 9113, sections 4.3, 6.2 and
 * 6.10), with a size limit against CONTINUATION floods.
 */
import { ErrorCode, Flag, Http2Error, protocolError } from './frames.ts'

/** Receives a complete header block: `bytes` in [start, end). */
export type HeaderBlockSink = (
  streamId: number,
  endsStream: boolean,
  bytes: Uint8Array,
  start: number,
  end: number,
) => void

interface Unfinished {
  readonly streamId: number
  readonly endsStream: boolean
  readonly fragments: Uint8Array[]
  bytes: number
}

export class HeaderBlocks {
  readonly #maxBytes: number
  readonly #sink: HeaderBlockSink
  #unfinished: Unfinished | null = null

  constructor(maxBytes: number, sink: HeaderBlockSink) {
    this.#maxBytes = maxBytes
    this.#sink = sink
  }

  /** True while a CONTINUATION frame is expected. */
  get isUnfinished(): boolean {
    return this.#unfinished !== null
  }

  headers(flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    if (streamId % 2 === 0) throw protocolError('HEADERS on a stream that a client cannot open')
    let from = start
    let to = end
    if ((flags & Flag.PADDED) !== 0) {
      to -= bytes[from] as number
      from += 1
    }
    if ((flags & Flag.PRIORITY) !== 0) from += 5
    if (from > to) throw protocolError('padding exceeds the frame')
    const endsStream = (flags & Flag.END_STREAM) !== 0
    if ((flags & Flag.END_HEADERS) !== 0) return this.#sink(streamId, endsStream, bytes, from, to)
    const fragments = [bytes.subarray(from, to)]
    this.#unfinished = { streamId, endsStream, fragments, bytes: to - from }
  }

  continuation(
    flags: number,
    streamId: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    const block = this.#unfinished
    if (block === null || block.streamId !== streamId)
      throw protocolError('CONTINUATION without a preceding HEADERS on the stream')
    block.bytes += end - start
    // Apply the header list limit to the encoded block. In practice, encoding never increases the
    // size.
    if (block.bytes > this.#maxBytes)
      throw new Http2Error(
        ErrorCode.ENHANCE_YOUR_CALM,
        `header block exceeds ${this.#maxBytes} bytes`,
      )
    block.fragments.push(bytes.subarray(start, end))
    if ((flags & Flag.END_HEADERS) === 0) return
    this.#unfinished = null
    const whole = Buffer.concat(block.fragments)
    this.#sink(streamId, block.endsStream, whole, 0, whole.length)
  }
}
