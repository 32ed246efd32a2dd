/** Decodes request header blocks. They must be decoded in order, because HPACK is stateful. */
import { HpackDecoder } from '../hpack/hpack-decoder.ts'
import { ErrorCode } from '../http2/frames.ts'
import { RequestHeadCache } from './request-head-cache.ts'
import {
  areTrailers,
  type ParsedHead,
  type RequestHead,
  requestHead,
  withOtherTimeout,
} from '../stream/request-head.ts'

export class RequestDecoder {
  readonly #decoder: HpackDecoder
  readonly #cache = new RequestHeadCache()
  #last: ParsedHead | null = null

  constructor(maxHeaderListBytes: number) {
    this.#decoder = new HpackDecoder(maxHeaderListBytes)
  }

  /** Returns the decoded request head, or an RST_STREAM error code if it is invalid. */
  read(bytes: Uint8Array, start: number, end: number): RequestHead | number {
    const { generation } = this.#decoder
    const known = this.#cache.find(bytes, start, end, generation)
    if (known !== null) return known
    const { fields, isTooLarge } = this.#decoder.decode(bytes, start, end)
    if (isTooLarge) return ErrorCode.ENHANCE_YOUR_CALM
    const head = this.#headOf(fields)
    if (head === null) return ErrorCode.PROTOCOL_ERROR
    if (this.#decoder.generation === generation)
      this.#cache.add(bytes.subarray(start, end), generation, head)
    return head
  }

  #headOf(fields: readonly string[]): RequestHead | null {
    const similar = this.#last === null ? null : withOtherTimeout(this.#last, fields)
    if (similar !== null) return similar
    const head = requestHead(fields)
    this.#last = head === null ? null : { fields, head }
    return head
  }

  /** Decodes a trailing header block and returns whether the trailers are valid. */
  readTrailers(bytes: Uint8Array, start: number, end: number): boolean {
    const { fields, isTooLarge } = this.#decoder.decode(bytes, start, end)
    return !isTooLarge && areTrailers(fields)
  }
}
