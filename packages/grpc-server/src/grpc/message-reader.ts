/**
 * Reassembles length-prefixed gRPC messages (flag, length, body) from the payloads of DATA frames.
 */
import { uint32At } from '../http2/frames.ts'
import { decompress } from './compression.ts'
import { Code, GrpcError } from './status.ts'

export const PREFIX_BYTES = 5
const FIRST_CAPACITY = 1_024
/** Buffer growth factor. One full frame reserves 512 KiB, so most messages are copied only once. */
const GROWTH = 32

/**
 * Reserves receive buffer space, or releases it if `bytes` is negative. Returns false if the limit
 * would be exceeded.
 */
export type ReserveBuffer = (bytes: number) => boolean

/**
 * Messages contained in a single frame are returned without copying. Fragmented messages are copied
 * into a buffer that grows as data arrives, rather than trusting the declared length.
 */
export class MessageReader {
  readonly #maxBytes: number
  readonly #reserveBuffer: ReserveBuffer
  readonly #mayBeGzip: boolean
  #prefix = new Uint8Array(PREFIX_BYTES)
  #prefixBytes = 0
  #body: Uint8Array | null = null
  #bodyBytes = 0
  #length = 0

  constructor(maxBytes: number, reserveBuffer: ReserveBuffer, mayBeGzip = false) {
    this.#maxBytes = maxBytes
    this.#reserveBuffer = reserveBuffer
    this.#mayBeGzip = mayBeGzip
  }

  /** Bytes allocated for a partially received message. */
  get heldBytes(): number {
    return this.#body?.length ?? 0
  }

  /** True if no partial message is buffered. */
  get isAtBoundary(): boolean {
    return this.#prefixBytes === 0
  }

  /**
   * Passes every complete message to `take`. Throws a GrpcError for an invalid or oversized one.
   */
  read(bytes: Uint8Array, start: number, end: number, take: (message: Uint8Array) => void): void {
    let at = start
    while (at < end) {
      if (this.#prefixBytes < PREFIX_BYTES) {
        at = this.#readPrefix(bytes, at, end)
        if (this.#prefixBytes < PREFIX_BYTES) return
      }
      if (this.#body === null && end - at >= this.#length) {
        this.#prefixBytes = 0
        const to = at + this.#length
        take(this.#decompressIfNeeded(viewOf(bytes, at, to)))
        at = to
        continue
      }
      at = this.#gather(bytes, at, end, take)
    }
  }

  #readPrefix(bytes: Uint8Array, start: number, end: number): number {
    let at = start
    for (; at < end && this.#prefixBytes < PREFIX_BYTES; at += 1) {
      this.#prefix[this.#prefixBytes] = bytes[at] as number
      this.#prefixBytes += 1
    }
    if (this.#prefixBytes === PREFIX_BYTES)
      this.#length = messageLength(this.#prefix, 0, this.#maxBytes, this.#mayBeGzip)
    return at
  }

  #gather(
    bytes: Uint8Array,
    start: number,
    end: number,
    take: (message: Uint8Array) => void,
  ): number {
    const to = Math.min(end, start + this.#length - this.#bodyBytes)
    const body = this.#grow(this.#bodyBytes + to - start)
    body.set(bytes.subarray(start, to), this.#bodyBytes)
    this.#bodyBytes += to - start
    if (this.#bodyBytes < this.#length) return to
    this.#body = null
    this.#bodyBytes = 0
    this.#prefixBytes = 0
    this.#reserveBuffer(-body.length)
    take(
      this.#decompressIfNeeded(
        body.length === this.#length ? body : body.subarray(0, this.#length),
      ),
    )
    return to
  }

  #decompressIfNeeded(message: Uint8Array): Uint8Array {
    return isCompressed(this.#prefix, 0) ? decompress(message, this.#maxBytes) : message
  }

  #grow(needed: number): Uint8Array {
    const body = this.#body
    if (body !== null && body.length >= needed) return body
    const capacity = Math.min(this.#length, Math.max(FIRST_CAPACITY, GROWTH * needed))
    if (!this.#reserveBuffer(capacity - (body?.length ?? 0)))
      throw new GrpcError(
        Code.RESOURCE_EXHAUSTED,
        'grpc: connection receive buffer exhausted by incomplete messages',
      )
    // Uninitialized memory is safe here, because only received bytes are exposed.
    const grown = new Uint8Array(Buffer.allocUnsafeSlow(capacity).buffer)
    if (body !== null) grown.set(body.subarray(0, this.#bodyBytes))
    this.#body = grown
    return grown
  }
}

export function isCompressed(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === 1
}

/** Validates a message prefix and returns the length. Throws a GrpcError. */
export function messageLength(
  bytes: Uint8Array,
  at: number,
  maxBytes: number,
  mayBeGzip = false,
): number {
  const flag = bytes[at] as number
  if (flag === 1 && !mayBeGzip)
    throw new GrpcError(Code.INTERNAL, 'grpc: compressed flag set with identity or empty encoding')
  if (flag > 1)
    throw new GrpcError(Code.INTERNAL, `grpc: received unexpected payload format ${flag}`)
  const length = uint32At(bytes, at + 1)
  if (length > maxBytes)
    throw new GrpcError(
      Code.RESOURCE_EXHAUSTED,
      `grpc: received message larger than max (${length} vs. ${maxBytes})`,
    )
  return length
}

/** Returns a plain Uint8Array view, so that handlers never receive a Buffer. */
export function viewOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start)
}
