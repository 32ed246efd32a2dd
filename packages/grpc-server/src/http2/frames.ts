/** The HTTP/2 frame format and its parser (RFC 9113, sections 4 and 6). */

export const FrameType = {
  DATA: 0,
  HEADERS: 1,
  PRIORITY: 2,
  RST_STREAM: 3,
  SETTINGS: 4,
  PUSH_PROMISE: 5,
  PING: 6,
  GOAWAY: 7,
  WINDOW_UPDATE: 8,
  CONTINUATION: 9,
} as const

export const Flag = {
  ACK: 0x1,
  END_STREAM: 0x1,
  END_HEADERS: 0x4,
  PADDED: 0x8,
  PRIORITY: 0x20,
} as const

/** Error codes of RST_STREAM and GOAWAY (section 7). */
export const ErrorCode = {
  NO_ERROR: 0,
  PROTOCOL_ERROR: 1,
  INTERNAL_ERROR: 2,
  FLOW_CONTROL_ERROR: 3,
  SETTINGS_TIMEOUT: 4,
  STREAM_CLOSED: 5,
  FRAME_SIZE_ERROR: 6,
  REFUSED_STREAM: 7,
  CANCEL: 8,
  COMPRESSION_ERROR: 9,
  CONNECT_ERROR: 10,
  ENHANCE_YOUR_CALM: 11,
  INADEQUATE_SECURITY: 12,
  HTTP_1_1_REQUIRED: 13,
} as const

export const FRAME_HEADER_BYTES = 9
/** The default SETTINGS_MAX_FRAME_SIZE, which this server never raises (section 4.2). */
export const DEFAULT_FRAME_BYTES = 16_384
/** The initial flow-control window of streams and of the connection (section 6.9.2). */
export const DEFAULT_WINDOW_BYTES = 65_535
export const MAX_WINDOW_BYTES = 0x7fff_ffff

/** A connection error (section 5.4.1): closes the connection with a GOAWAY of this code. */
export class Http2Error extends Error {
  override readonly name = 'Http2Error'
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

export function protocolError(message: string): Http2Error {
  return new Http2Error(ErrorCode.PROTOCOL_ERROR, message)
}

export function frameSizeError(frame: string): Http2Error {
  return new Http2Error(ErrorCode.FRAME_SIZE_ERROR, `invalid length of a ${frame} frame`)
}

/** Receives one frame, whose payload is `bytes` in [start, end). */
export type FrameSink = (
  type: number,
  flags: number,
  streamId: number,
  bytes: Uint8Array,
  start: number,
  end: number,
) => void

/**
 * Parses frames from a byte stream. Frames contained in one read are not copied. A split frame is
 * assembled in a fresh buffer, because messages may keep views into it.
 */
export class FrameReader {
  readonly #sink: FrameSink
  #partial: Uint8Array = new Uint8Array(0)
  #partialBytes = 0

  constructor(sink: FrameSink) {
    this.#sink = sink
  }

  /**
   * Parses received bytes. Propagates sink errors, and throws FRAME_SIZE_ERROR as soon as a header
   * declares an oversized frame.
   */
  read(bytes: Uint8Array): void {
    let at = this.#partialBytes === 0 ? 0 : this.#continuePartial(bytes)
    while (bytes.length - at >= FRAME_HEADER_BYTES) {
      const end = at + FRAME_HEADER_BYTES + lengthAt(bytes, at)
      if (end > bytes.length) break
      this.#emit(bytes, at, end)
      at = end
    }
    if (at < bytes.length) this.#startPartial(bytes, at)
  }

  #emit(bytes: Uint8Array, at: number, end: number): void {
    const type = bytes[at + 3] as number
    const flags = bytes[at + 4] as number
    this.#sink(type, flags, uint31At(bytes, at + 5), bytes, at + FRAME_HEADER_BYTES, end)
  }

  #startPartial(bytes: Uint8Array, at: number): void {
    const rest = bytes.length - at
    const size = rest < FRAME_HEADER_BYTES ? 0 : lengthAt(bytes, at)
    this.#partial = new Uint8Array(FRAME_HEADER_BYTES + size)
    this.#partial.set(bytes.subarray(at))
    this.#partialBytes = rest
  }

  /** Appends to the buffered partial frame. Returns the number of bytes consumed. */
  #continuePartial(bytes: Uint8Array): number {
    let at = 0
    if (this.#partialBytes < FRAME_HEADER_BYTES) {
      at = this.#fill(bytes, 0, FRAME_HEADER_BYTES)
      if (this.#partialBytes < FRAME_HEADER_BYTES) return at
      const header = this.#partial
      this.#partial = new Uint8Array(FRAME_HEADER_BYTES + lengthAt(header, 0))
      this.#partial.set(header)
    }
    at = this.#fill(bytes, at, this.#partial.length)
    if (this.#partialBytes < this.#partial.length) return at
    this.#partialBytes = 0
    this.#emit(this.#partial, 0, this.#partial.length)
    return at
  }

  #fill(bytes: Uint8Array, from: number, upTo: number): number {
    const to = Math.min(bytes.length, from + upTo - this.#partialBytes)
    this.#partial.set(bytes.subarray(from, to), this.#partialBytes)
    this.#partialBytes += to - from
    return to
  }
}

function lengthAt(bytes: Uint8Array, at: number): number {
  const length =
    ((bytes[at] as number) << 16) | ((bytes[at + 1] as number) << 8) | (bytes[at + 2] as number)
  if (length > DEFAULT_FRAME_BYTES)
    throw new Http2Error(
      ErrorCode.FRAME_SIZE_ERROR,
      `frame of ${length} bytes exceeds SETTINGS_MAX_FRAME_SIZE of ${DEFAULT_FRAME_BYTES}`,
    )
  return length
}

/** Reads a 31-bit integer, ignoring the reserved high bit. */
export function uint31At(bytes: Uint8Array, at: number): number {
  return uint32At(bytes, at) & 0x7fff_ffff
}

export function uint32At(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] as number) << 8) | (bytes[at + 1] as number)
  const low = ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)
  return ((high << 16) | low) >>> 0
}
