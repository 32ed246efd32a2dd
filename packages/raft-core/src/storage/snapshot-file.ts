/**
 * The snapshot file format of the on-disk storages: chunks of 256 KiB, each preceded by the CRC-32 of all
 * data up to its end. The storage supplies the I/O.
 */
import { crc32 } from '../codec/crc32.ts'

const CHUNK_BYTES = 256 << 10
const CHECKSUM_BYTES = 4
/** Each write takes an event-loop iteration, in which a busy node can append megabytes to its log. */
const CHUNKS_PER_WRITE = 4
/** Sync incrementally, because one large fsync at the end would stall log writes. */
const CHUNKS_PER_SYNC = 16

interface Output {
  /** Writes all of `bytes`, which are valid only until the promise settles. */
  write(bytes: Uint8Array, position: number): Promise<void>
  sync(): Promise<void>
}

interface Input {
  /** Reads `length` bytes, or fewer at the end of the file. */
  read(position: number, length: number): Promise<Uint8Array>
  /** Creates the error for an unreadable chunk. */
  corruption(position: number): Error
}

/** Returns the size of the file for a snapshot of `bytes` bytes. */
export function snapshotFileSize(bytes: number): number {
  return bytes + Math.ceil(bytes / CHUNK_BYTES) * CHECKSUM_BYTES
}

/** Writes a snapshot file. It must not be used after an error. */
export class SnapshotFileWriter {
  readonly #output: Output
  /** The complete chunks that are not written yet, followed by the current one. */
  readonly #buffer = new Uint8Array(CHUNKS_PER_WRITE * (CHECKSUM_BYTES + CHUNK_BYTES))
  /** The offset of the current chunk's checksum in the buffer. */
  #start = 0
  #position = 0
  #filled = 0
  #chunkCount = 0
  #checksum: number
  #syncing: Promise<void> = Promise.resolve()

  /** `seed` is the initial value of the checksum. */
  constructor(output: Output, seed: number = 0) {
    this.#output = output
    this.#checksum = seed
  }

  /** After `finish`, the checksum of all data. */
  get checksum(): number {
    return this.#checksum
  }

  async add(data: Uint8Array): Promise<void> {
    for (let at = 0; at < data.byteLength;) {
      const part = data.subarray(at, at + CHUNK_BYTES - this.#filled)
      this.#buffer.set(part, this.#start + CHECKSUM_BYTES + this.#filled)
      at += part.byteLength
      this.#filled += part.byteLength
      if (this.#filled === CHUNK_BYTES) this.#completeChunk()
      if (this.#start === this.#buffer.byteLength) await this.#write()
    }
  }

  /** Writes the buffered data, and resolves when the file's content is durable. */
  async finish(): Promise<void> {
    if (this.#filled > 0) this.#completeChunk()
    if (this.#start > 0) await this.#write()
    await this.#syncing
    await this.#output.sync()
  }

  /** Waits for a sync in the background, so that the file can be closed. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#syncing])
  }

  #completeChunk(): void {
    const chunk = this.#buffer.subarray(this.#start, this.#start + CHECKSUM_BYTES + this.#filled)
    this.#checksum = crc32(chunk.subarray(CHECKSUM_BYTES), this.#checksum)
    viewOf(chunk).setUint32(0, this.#checksum, true)
    this.#start += chunk.byteLength
    this.#filled = 0
    this.#chunkCount += 1
  }

  async #write(): Promise<void> {
    await this.#output.write(this.#buffer.subarray(0, this.#start), this.#position)
    this.#position += this.#start
    this.#start = 0
    if (this.#chunkCount % CHUNKS_PER_SYNC !== 0) return
    await this.#syncing
    this.#syncing = this.#output.sync()
    // The error is thrown before the next sync.
    this.#syncing.catch(() => {})
  }
}

/** Yields the data of a snapshot of `bytes` bytes. Verifies each chunk before it yields it. */
export async function* readSnapshotFile(
  input: Input,
  bytes: number,
  seed: number = 0,
): AsyncGenerator<Uint8Array> {
  const end = snapshotFileSize(bytes)
  let checksum = seed
  for (let position = 0; position < end; position += CHECKSUM_BYTES + CHUNK_BYTES) {
    const length = Math.min(CHECKSUM_BYTES + CHUNK_BYTES, end - position)
    const chunk = await input.read(position, length)
    if (chunk.byteLength < length) throw input.corruption(position)
    const data = new Uint8Array(
      chunk.buffer,
      chunk.byteOffset + CHECKSUM_BYTES,
      length - CHECKSUM_BYTES,
    )
    checksum = crc32(data, checksum)
    if (viewOf(chunk).getUint32(0, true) !== checksum) throw input.corruption(position)
    yield data
  }
}

/** Reads the checksum of all data from the complete file of a snapshot that is not empty. */
export async function readSnapshotChecksum(
  input: Pick<Input, 'read'>,
  bytes: number,
): Promise<number> {
  const position = (Math.ceil(bytes / CHUNK_BYTES) - 1) * (CHECKSUM_BYTES + CHUNK_BYTES)
  return viewOf(await input.read(position, CHECKSUM_BYTES)).getUint32(0, true)
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
