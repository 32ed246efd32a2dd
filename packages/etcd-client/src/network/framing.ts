/** gRPC's framing of messages: a byte for compression, four for the length, and the message. */

const PREFIX_BYTES = 5

export function framed(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length)
  frame[0] = 0
  frame.writeUInt32BE(message.length, 1)
  frame.set(message, PREFIX_BYTES)
  return frame
}

/** Finds the messages in chunks of any size. */
export class Deframer {
  #chunks: Buffer[] = []
  #buffered = 0
  /** Chunks are joined only when they hold this many bytes, so that a long message is copied once. */
  #needed = PREFIX_BYTES

  get isInsideMessage(): boolean {
    return this.#buffered > 0
  }

  /** The messages that this chunk completes. Throws on a compressed one, which nobody asked for. */
  push(chunk: Buffer): Uint8Array[] {
    this.#chunks.push(chunk)
    this.#buffered += chunk.length
    if (this.#buffered < this.#needed) return []
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const messages: Uint8Array[] = []
    let at = 0
    for (; ; at += this.#needed) {
      this.#buffered = bytes.length - at
      this.#needed = PREFIX_BYTES + (this.#buffered < PREFIX_BYTES ? 0 : bytes.readUInt32BE(at + 1))
      if (this.#buffered < this.#needed) break
      if (bytes[at] !== 0) throw new RangeError('the message is compressed')
      messages.push(
        new Uint8Array(
          bytes.buffer,
          bytes.byteOffset + at + PREFIX_BYTES,
          this.#needed - PREFIX_BYTES,
        ),
      )
    }
    this.#chunks = this.#buffered === 0 ? [] : [bytes.subarray(at)]
    return messages
  }
}
