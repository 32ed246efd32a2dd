/**
 * Frames: u32 length, u32 CRC-32, payload, all little-endian. A frame of length 0 is a keepalive.
 */
import { crc32 } from 'node:zlib'

export const FRAME_HEADER_BYTES = 8

/** The first bytes in each direction, which identify the protocol. */
export const MAGIC: Uint8Array = new TextEncoder().encode('CORACLE\n')

export const KEEPALIVE: Uint8Array = new Uint8Array(FRAME_HEADER_BYTES)

/** The received data violates the protocol. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError'
}

/**
 * Writes the header into the first {@link FRAME_HEADER_BYTES} of `frame`, which are reserved for
 * it. The payload continues with `rest`, which the caller sends separately, without copying.
 */
export function seal(frame: Uint8Array, rest: readonly Uint8Array[] = []): Uint8Array {
  let length = frame.byteLength - FRAME_HEADER_BYTES
  let checksum = crc32(frame.subarray(FRAME_HEADER_BYTES))
  for (const part of rest) {
    length += part.byteLength
    checksum = crc32(part, checksum)
  }
  const view = new DataView(frame.buffer, frame.byteOffset, FRAME_HEADER_BYTES)
  view.setUint32(0, length, true)
  view.setUint32(4, checksum, true)
  return frame
}

/** The header and the first byte of a frame that continues with `rest`. */
export function sealHead(kind: number, rest: Uint8Array): Uint8Array {
  const head = new Uint8Array(FRAME_HEADER_BYTES + 1)
  head[FRAME_HEADER_BYTES] = kind
  return seal(head, [rest])
}

/**
 * An incomplete frame gets room for so many times its received bytes. One record of TLS is then
 * enough for a frame of 2 MiB to be copied only once.
 */
const GROWTH = 128

/**
 * Parses frames from a stream of chunks with any boundaries. Memory grows with the received bytes,
 * not with the length in a header.
 */
export class FrameParser {
  /** Larger frames are rejected as soon as their header is read. */
  maxFrameBytes: number
  #magicLeft = MAGIC.byteLength
  /** The received part of an incomplete frame, with its header. */
  #partial: Uint8Array = new Uint8Array(0)
  #filled = 0
  /** The length of the incomplete frame, or 0 while its header is incomplete. */
  #wanted = 0

  constructor(maxFrameBytes: number) {
    this.maxFrameBytes = maxFrameBytes
  }

  /** Calls `onPayload` with each payload that `chunk` completes, until it returns false. */
  push(chunk: Uint8Array, onPayload: (payload: Uint8Array) => boolean): void {
    let rest = chunk
    if (this.#magicLeft > 0) rest = this.#takeMagic(rest)
    if (this.#filled > 0) {
      rest = this.#fill(rest)
      if (this.#wanted === 0 || this.#filled < this.#wanted) return
      const payload = this.#partial.subarray(FRAME_HEADER_BYTES, this.#filled)
      const expected = toDataView(this.#partial).getUint32(4, true)
      this.#reset()
      if (!deliver(payload, expected, onPayload)) return
    }
    this.#parseWhole(rest, onPayload)
  }

  #takeMagic(chunk: Uint8Array): Uint8Array {
    const at = MAGIC.byteLength - this.#magicLeft
    const length = Math.min(this.#magicLeft, chunk.byteLength)
    for (let i = 0; i < length; i++)
      if (chunk[i] !== MAGIC[at + i]) throw new ProtocolError(protocolIn(chunk))
    this.#magicLeft -= length
    return chunk.subarray(length)
  }

  /** Parses frames that lie within one chunk: the fast path for nearly all frames. */
  #parseWhole(chunk: Uint8Array, onPayload: (payload: Uint8Array) => boolean): void {
    const view = toDataView(chunk)
    let at = 0
    while (chunk.byteLength - at >= FRAME_HEADER_BYTES) {
      const length = view.getUint32(at, true)
      this.#check(length)
      const start = at + FRAME_HEADER_BYTES
      if (length > chunk.byteLength - start) break
      const payload = new Uint8Array(chunk.buffer, chunk.byteOffset + start, length)
      // A view keeps the whole chunk in memory as long as any of its entries exists, so copy the
      // payload unless it is most of the chunk.
      const own = length * 2 < chunk.byteLength ? new Uint8Array(payload) : payload
      if (!deliver(own, view.getUint32(at + 4, true), onPayload)) return
      at = start + length
    }
    if (at < chunk.byteLength) this.#fill(chunk.subarray(at))
  }

  /** Adds bytes to the incomplete frame, and returns the remaining ones. */
  #fill(chunk: Uint8Array): Uint8Array {
    const rest = this.#wanted === 0 ? this.#take(chunk, FRAME_HEADER_BYTES) : chunk
    if (this.#wanted === 0 && this.#filled === FRAME_HEADER_BYTES) {
      const length = toDataView(this.#partial).getUint32(0, true)
      this.#check(length)
      this.#wanted = FRAME_HEADER_BYTES + length
    }
    return this.#wanted === 0 ? rest : this.#take(rest, this.#wanted)
  }

  #take(chunk: Uint8Array, until: number): Uint8Array {
    const length = Math.min(until - this.#filled, chunk.byteLength)
    const filled = this.#filled + length
    if (filled > this.#partial.byteLength) this.#grow(filled, until)
    this.#partial.set(chunk.subarray(0, length), this.#filled)
    this.#filled = filled
    return chunk.subarray(length)
  }

  #grow(least: number, most: number): void {
    // Not zeroed: only a frame that is completely filled is passed on.
    const larger = new Uint8Array(Buffer.allocUnsafeSlow(Math.min(least * GROWTH, most)).buffer)
    larger.set(this.#partial.subarray(0, this.#filled))
    this.#partial = larger
  }

  #reset(): void {
    this.#partial = new Uint8Array(0)
    this.#filled = 0
    this.#wanted = 0
  }

  #check(length: number): void {
    if (length > this.maxFrameBytes)
      throw new ProtocolError(
        `a frame of ${length} bytes exceeds the limit of ${this.maxFrameBytes}`,
      )
  }
}

function deliver(
  payload: Uint8Array,
  expected: number,
  onPayload: (payload: Uint8Array) => boolean,
): boolean {
  if (crc32(payload) !== expected) throw new ProtocolError('a frame has a wrong checksum')
  return onPayload(payload)
}

function toDataView(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

const TLS_HANDSHAKE = 0x16
const TLS_MAJOR_VERSION = 3

/** Describes the protocol of a client that connected to the wrong port. */
function protocolIn(chunk: Uint8Array): string {
  const words = new TextDecoder('latin1').decode(chunk.subarray(0, 16))
  if (/^(?:GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|CONNECT) /.test(words))
    return 'the client uses HTTP, not the peer protocol'
  if (words.startsWith('PRI * HTTP/2')) return 'the client uses HTTP/2, not the peer protocol'
  if (words.startsWith('HTTP/')) return 'the address belongs to an HTTP server'
  if (chunk[0] === TLS_HANDSHAKE && chunk[1] === TLS_MAJOR_VERSION)
    return 'the client uses TLS, but this node does not'
  return 'the data is not the peer protocol of Coracle'
}
