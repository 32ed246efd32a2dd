/** gRPC's framing of messages: a byte for compression, four for the length, and the message. */

const PREFIX_BYTES = 5
/** A message that can be split is split whenever this much more of it has arrived. */
const SPLIT_BYTES = 1 << 20

export function framed(message: Uint8Array, length: number = message.length): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length)
  frame[0] = 0
  frame.writeUInt32BE(length, 1)
  frame.set(message, PREFIX_BYTES)
  return frame
}

/** Makes a whole message and the beginning of another out of the beginning of one, if it can. */
export type Split = (
  beginning: Uint8Array,
) => { readonly whole: Uint8Array; readonly rest: Uint8Array } | null

/** Finds the messages in chunks of any size. */
export class Deframer {
  readonly #split: Split | null
  #chunks: Buffer[] = []
  /** Chunks are joined only after this many more bytes, so that a long message is copied once. */
  #awaited = PREFIX_BYTES

  constructor(split: Split | null) {
    this.#split = split
  }

  get isInsideMessage(): boolean {
    return this.#chunks.length > 0
  }

  /** The messages that this chunk completes. Throws on a compressed one, which nobody asked for. */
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

/** While the prefix is incomplete, the end of the prefix. */
function endOfFrame(bytes: Buffer, at: number): number {
  if (bytes.length < at + PREFIX_BYTES) return at + PREFIX_BYTES
  if (bytes[at] !== 0) throw new RangeError('the message is compressed')
  return at + PREFIX_BYTES + bytes.readUInt32BE(at + 1)
}
