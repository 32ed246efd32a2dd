/**
 * The stream in which a checkpoint goes to another member: a header, then frames of a kind, a length
 * and the content. It has no checksums, because the node verifies the whole stream.
 */
import { CodecError, Reader, Writer } from '@coracle/raft-core/codec'
import { ByteQueue } from '../../bytes/byte-queue.ts'

export const TRANSFER_VERSION = 1
/** `CKVT`, and the version of the format. */
export const TRANSFER_HEADER: Uint8Array = Uint8Array.of(0x43, 0x4b, 0x56, 0x54, TRANSFER_VERSION)

/** The kinds of frames, in the order of the stream. */
export const FRAME = {
  /** Everything but index and history, and the end of the history that both members have. */
  state: 1,
  /** The sequence numbers of changes in that shared history that are not compacted. */
  survivors: 2,
  /** A later segment: its columns, then its records as in a file. */
  segment: 3,
  /** Pages of the index. */
  pages: 4,
  end: 5,
} as const

/** As much as the header of a block, so that the pages take as many bytes as in their file. */
export const FRAME_HEADER_BYTES = 8

/** A frame with what `write` writes, of which `moreBytes` follow separately. */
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

/** Reads a stream in frames. */
export class FrameReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #queue = new ByteQueue()

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /** Reads the header. If the stream has another format, returns all of its chunks. */
  async open(): Promise<AsyncIterable<Uint8Array> | null> {
    const header = await this.#take(TRANSFER_HEADER.length)
    return TRANSFER_HEADER.every((byte, at) => header[at] === byte) ? null : this.#rest(header)
  }

  async next(): Promise<{ readonly kind: number; readonly content: Reader }> {
    const header = new Reader(await this.#take(FRAME_HEADER_BYTES))
    return { kind: header.u32(), content: new Reader(await this.#take(header.u32())) }
  }

  /** Reads to the end of the stream, where the node verifies its checksum. */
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
