/**
 * Reassembles length-prefixed gRPC messages (flag, length, body) from the payloads of DATA frames.
 */
import { uint32At } from '../http2/frames.ts'
import { decompress } from './compression.ts'
import { Code, GrpcError } from './status.ts'

export const PREFIX_BYTES = 5
const FIRST_CAPACITY = 1_024
/** Room for so many times the received bytes: after one full frame, 512 KiB need no second copy. */
const GROWTH = 32

/** Reserves (or with a negative number releases) receive buffer. False if the limit is reached. */
export type ReserveBuffer = (bytes: number) => boolean

/**
 * A message that lies completely within one payload is a view of it. Any other is copied to a
 * buffer that grows with the bytes received, not with the announced length.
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

  /** Size of the buffer of an incomplete message. */
  get heldBytes(): number {
    return this.#body?.length ?? 0
  }

  /** No part of another message has arrived. */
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
        take(this.#whole(viewOf(bytes, at, to)))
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
    take(this.#whole(body.length === this.#length ? body : body.subarray(0, this.#length)))
    return to
  }

  #whole(message: Uint8Array): Uint8Array {
    return isCompressed(this.#prefix, 0) ? decompress(message, this.#maxBytes) : message
  }

  #grow(needed: number): Uint8Array {
    const body = this.#body
    if (body !== null && body.length >= needed) return body
    const capacity = Math.min(this.#length, Math.max(FIRST_CAPACITY, GROWTH * needed))
    if (!this.#reserveBuffer(capacity - (body?.length ?? 0)))
      throw new GrpcError(
        Code.RESOURCE_EXHAUSTED,
        'grpc: receive buffer of the connection exhausted by incomplete messages',
      )
    // Not zeroed: only the bytes that were received are passed on.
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

/** A plain Uint8Array view: handlers must not receive a Buffer. */
export function viewOf(bytes: Uint8Array, start: number, end: number): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start)
}
