/** gRPC message framing: a 1-byte compression flag, a 4-byte length and the payload. */

const PREFIX_BYTES = 5
/** Number of bytes to buffer between attempts to split a large message. */
const SPLIT_BYTES = 1 << 20

export function framed(message: Uint8Array, length: number = message.length): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length)
  frame[0] = 0
  frame.writeUInt32BE(length, 1)
  frame.set(message, PREFIX_BYTES)
  return frame
}

/**
 * Splits a partially received message into a complete message and a remainder. Returns null if that
 * is not possible.
 */
export type Split = (
  beginning: Uint8Array,
) => { readonly whole: Uint8Array; readonly rest: Uint8Array } | null

/** Reassembles messages from arbitrarily sized chunks. */
export class Deframer {
  readonly #split: Split | null
  #chunks: Buffer[] = []
  /**
   * Bytes still needed before the chunks are concatenated. Avoids copying a large message
   * repeatedly.
   */
  #awaited = PREFIX_BYTES

  constructor(split: Split | null) {
    this.#split = split
  }

  get isInsideMessage(): boolean {
    return this.#chunks.length > 0
  }

  /**
   * Returns the messages completed by this chunk. Throws on compressed messages, because
   * compression is never negotiated.
   */
  push(chunk: Buffer): Uint8Array[] {
    this.#chunks.push(chunk)
    this.#awaited -= chunk.length
    if (this.#awaited > 0) return []
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const messages: Uint8Array[] = []
    let at = 0
    let end = endOfFrame(bytes, at)
    for (; end <= bytes.length; at = end, end = endOfFrame(bytes, at))
      messages.push(
        new Uint8Array(bytes.buffer, bytes.byteOffset + at + PREFIX_BYTES, end - at - PREFIX_BYTES),
      )
    const missing = end - bytes.length
    this.#chunks = at === bytes.length ? [] : [bytes.subarray(at)]
    this.#awaited = this.#split === null ? missing : Math.min(missing, SPLIT_BYTES)
    const parts =
      bytes.length - at < SPLIT_BYTES ? null : this.#split?.(bytes.subarray(at + PREFIX_BYTES))
    if (!parts) return messages
    this.#chunks = [framed(parts.rest, parts.rest.length + missing)]
    return [...messages, parts.whole]
  }
}

/** Returns the frame's end offset, or the prefix's end offset if the prefix is incomplete. */
function endOfFrame(bytes: Buffer, at: number): number {
  if (bytes.length < at + PREFIX_BYTES) return at + PREFIX_BYTES
  if (bytes[at] !== 0) throw new RangeError('the message is compressed')
  return at + PREFIX_BYTES + bytes.readUInt32BE(at + 1)
}
