/**
 * Wire format for checkpoint transfers: a header followed by type-length-value frames. Frames have
 * no checksums, because the Raft node verifies the entire stream.
 */
import { CodecError } from '@coracle/raft-core/codec'
import { Reader, Writer } from '@coracle/raft-core/internal'
import { ByteQueue } from '../../bytes/byte-queue.ts'

export const TRANSFER_VERSION = 1
/** The magic `CKVT` followed by the format version. */
export const TRANSFER_HEADER: Uint8Array = Uint8Array.of(0x43, 0x4b, 0x56, 0x54, TRANSFER_VERSION)

/** Frame types, in stream order. */
export const FRAME = {
  /**
   * The store's metadata (such as leases and users), and the sequence number of the first
   * transferred record.
   */
  state: 1,
  /** Lists the records that the receiver should reuse from its own files. */
  survivors: 2,
  /**
   * A segment that the receiver does not have: its metadata, followed by its records in on-disk
   * format.
   */
  segment: 3,
  /** Index pages. */
  pages: 4,
  end: 5,
} as const

/**
 * The size of a frame header. It equals the on-disk block header size, so the number of index bytes
 * to transfer can be computed from the index file's size.
 */
const FRAME_HEADER_BYTES = 8

/**
 * Builds a frame. `moreBytes` is the size of any additional payload that the caller sends
 * separately.
 */
export function frame(
  kind: number,
  write: (writer: Writer) => void,
  moreBytes: number = 0,
): Uint8Array {
  const writer = new Writer()
  writer.u32(kind)
  writer.u32(0)
  write(writer)
  writer.patchU32(4, writer.length - FRAME_HEADER_BYTES + moreBytes)
  return writer.finish()
}

/** Parses a byte stream into frames. */
export class FrameReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #queue = new ByteQueue()

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /**
   * Detects the stream's format. For a checkpoint transfer, consumes the header and returns null.
   * For any other format, returns the complete stream for the caller to decode.
   */
  async open(): Promise<AsyncIterable<Uint8Array> | null> {
    const header = await this.#take(TRANSFER_HEADER.length)
    return TRANSFER_HEADER.every((byte, at) => header[at] === byte) ? null : this.#rest(header)
  }

  async next(): Promise<{ readonly kind: number; readonly content: Reader }> {
    const header = new Reader(await this.#take(FRAME_HEADER_BYTES))
    return { kind: header.u32(), content: new Reader(await this.#take(header.u32())) }
  }

  /**
   * Reads to the end of the stream. The Raft node verifies the snapshot's checksum only once the
   * stream has been fully read.
   */
  async end(): Promise<void> {
    for await (const chunk of this.#rest())
      if (chunk.length > 0) throw new CodecError('unexpected bytes after the end of the snapshot')
  }

  async close(): Promise<void> {
    await this.#chunks.return?.()
  }

  async #take(length: number): Promise<Uint8Array> {
    for (;;) {
      const bytes = this.#queue.take(length)
      if (bytes !== null) return bytes
      const next = await this.#chunks.next()
      if (next.done === true) throw new CodecError('the snapshot is truncated')
      this.#queue.push(next.value)
    }
  }

  async *#rest(...taken: Uint8Array[]): AsyncGenerator<Uint8Array, void, undefined> {
    yield* taken
    yield await this.#take(this.#queue.length)
    yield* { [Symbol.asyncIterator]: () => this.#chunks }
  }
}
