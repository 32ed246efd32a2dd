/**
 * A backup is a signature, frames, an empty frame, and the SHA-256 of all that. A frame is its length
 * in four bytes, big-endian, and its data. The first frame is JSON; the others are the snapshot.
 */
import { createHash } from 'node:crypto'
import type { ClusterId, LogIndex, Term } from '@coracle/raft-core'
import { checkBytes, wrongType } from '@coracle/raft-core/checks'
import { count, name, record } from '../protocol/shape.ts'

/** Where a backup comes from. */
export interface BackupInfo {
  /** The `name` of the cluster. */
  readonly name: string
  readonly clusterId: ClusterId
  /** The last entry whose effect the backup has, and its term. */
  readonly index: LogIndex
  readonly term: Term
}

/** The bytes of a backup, such as `createReadStream(path)`. */
export type BackupSource = Uint8Array | AsyncIterable<Uint8Array> | Iterable<Uint8Array>

const SIGNATURE = 'coracle cluster backup 1\n'
const LENGTH_BYTES = 4
const DIGEST_BYTES = 32
const MAX_FRAME_BYTES = 1 << 20

const INFO = record<BackupInfo>({ name, clusterId: count, index: count, term: count })

export async function* encodeBackup(
  info: BackupInfo,
  snapshot: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  const hashed = (bytes: Uint8Array): Uint8Array => {
    hash.update(bytes)
    return bytes
  }
  const utf8 = new TextEncoder()
  yield hashed(utf8.encode(SIGNATURE))
  yield hashed(toFrame(utf8.encode(JSON.stringify(info))))
  for await (const chunk of snapshot)
    for (let at = 0; at < chunk.length; at += MAX_FRAME_BYTES)
      yield hashed(toFrame(chunk.subarray(at, at + MAX_FRAME_BYTES)))
  yield hashed(toFrame(new Uint8Array(0)))
  yield new Uint8Array(hash.digest())
}

/** Reads a backup once. Whatever is wrong with its bytes is a RangeError. */
export class BackupReader implements AsyncDisposable {
  readonly #source: AsyncGenerator<Uint8Array>
  readonly #hash = createHash('sha256')
  #buffered: Uint8Array = new Uint8Array(0)
  #isComplete = false
  #failure: Error | null = null

  constructor(source: BackupSource) {
    const isIterable = Symbol.asyncIterator in Object(source) || Symbol.iterator in Object(source)
    if (!isIterable || typeof source === 'string')
      throw wrongType('backup', 'bytes or a stream of them', source)
    this.#source = (async function* () {
      yield* ArrayBuffer.isView(source) ? [source] : source
    })()
  }

  async readInfo(): Promise<BackupInfo> {
    const utf8 = new TextDecoder()
    if (utf8.decode(await this.#take(SIGNATURE.length)) !== SIGNATURE)
      throw new RangeError('this is not a backup of a member, or one of a later release')
    const json = utf8.decode(await this.#takeFrame())
    try {
      return INFO(JSON.parse(json), 'header')
    } catch (cause) {
      throw new RangeError('the backup is damaged: its header is invalid', { cause })
    }
  }

  /** The chunks that have not been read yet. They end only if the checksum is right. */
  async *readSnapshot(): AsyncGenerator<Uint8Array> {
    if (this.#failure !== null) throw this.#failure
    try {
      while (!this.#isComplete) {
        const frame = await this.#takeFrame()
        if (frame.length > 0) yield frame
        else await this.#checkEnd()
      }
    } catch (error) {
      this.#failure = error as Error
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#source.return(undefined)
  }

  async #checkEnd(): Promise<void> {
    const expected = this.#hash.copy().digest()
    if (!expected.equals(await this.#take(DIGEST_BYTES)))
      throw new RangeError('the backup is damaged: its checksum is wrong')
    if (await this.#fill()) throw new RangeError('the backup is damaged: bytes follow its end')
    this.#isComplete = true
  }

  async #takeFrame(): Promise<Uint8Array> {
    const length = new DataView((await this.#take(LENGTH_BYTES)).buffer).getUint32(0)
    if (length > MAX_FRAME_BYTES) throw new RangeError('the backup is damaged: a length is invalid')
    return await this.#take(length)
  }

  async #take(length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length)
    for (let at = 0; at < length;) {
      if (!(await this.#fill())) throw new RangeError('the backup is damaged: it ends too early')
      const part = this.#buffered.subarray(0, length - at)
      bytes.set(part, at)
      at += part.length
      this.#buffered = this.#buffered.subarray(part.length)
    }
    this.#hash.update(bytes)
    return bytes
  }

  /** False at the end of the source. */
  async #fill(): Promise<boolean> {
    while (this.#buffered.length === 0) {
      const next = await this.#source.next()
      if (next.done === true) return false
      checkBytes('a chunk of the backup', next.value)
      this.#buffered = next.value
    }
    return true
  }
}

function toFrame(data: Uint8Array): Uint8Array {
  const frame = new Uint8Array(LENGTH_BYTES + data.length)
  new DataView(frame.buffer).setUint32(0, data.length)
  frame.set(data, LENGTH_BYTES)
  return frame
}
