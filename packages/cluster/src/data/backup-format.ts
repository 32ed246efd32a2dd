/**
 * A backup consists of a signature, data frames, an empty frame and a SHA-256 checksum of the
 * preceding bytes. Each frame has a 4-byte big-endian length prefix. The first frame is a JSON
 * header, and the rest contain the snapshot.
 */
import { createHash } from 'node:crypto'
import type { ClusterId, LogIndex, Term } from '@coracle/raft-core'
import { wrongBackupError } from '@coracle/raft-core/internal'
import { count, name, record } from '../shape.ts'
import { findFormat, findStateKind, type StateKind, wrongKind } from './backup-kinds.ts'
import { type BackupSource, unpackBackup } from './backup-source.ts'

/** Backup metadata: the source cluster and log position. */
export interface BackupInfo {
  /** The `name` of the cluster. */
  readonly name: string
  readonly clusterId: ClusterId
  /** Index of the last log entry included in the backup. */
  readonly index: LogIndex
  readonly term: Term
}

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

/** Single-pass backup reader. Throws a RangeError for malformed input. */
export class BackupReader implements AsyncDisposable {
  readonly #source: AsyncGenerator<Uint8Array>
  readonly #hash = createHash('sha256')
  #buffered: Uint8Array = new Uint8Array(0)
  /** The first snapshot frame, if it was peeked but not yet consumed. */
  #peeked: Uint8Array | null = null
  #isComplete = false
  #failure: Error | null = null

  constructor(source: BackupSource) {
    this.#source = (async function* () {
      await using chunks = await unpackBackup(source)
      yield* chunks
    })()
  }

  /** Reads the header. If `kind` is given, rejects backups of other state machine types. */
  async readInfo(kind?: StateKind): Promise<BackupInfo> {
    await this.#readSignature()
    const info = parseInfo(await this.#takeFrame())
    if (kind !== undefined) await this.#checkKind(kind)
    return info
  }

  /** Yields the remaining chunks, then verifies the checksum. */
  async *readSnapshot(): AsyncGenerator<Uint8Array> {
    if (this.#failure !== null) throw this.#failure
    try {
      while (!this.#isComplete) {
        const frame = this.#peeked ?? (await this.#takeFrame())
        this.#peeked = null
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

  async #readSignature(): Promise<void> {
    if (!(await this.#fill())) throw new RangeError('the backup is empty')
    const format = findFormat(this.#buffered)
    if (format === undefined) throw new RangeError('this is not a backup of a member')
    if (format !== 'member') throw wrongBackupError(format)
    if (new TextDecoder().decode(await this.#take(SIGNATURE.length)) !== SIGNATURE)
      throw new RangeError('the backup is corrupt, or was written by a newer release')
  }

  async #checkKind(kind: StateKind): Promise<void> {
    this.#peeked = await this.#takeFrame()
    const found = findStateKind(this.#peeked)
    if (found === kind) return
    // Corruption can make the state machine type unrecognisable. Read to the end to verify the
    // checksum, so that a corrupt backup is not reported as having the wrong type.
    if (found === 'other') for await (const _ of this.readSnapshot());
    throw wrongKind(found)
  }

  async #checkEnd(): Promise<void> {
    const expected = this.#hash.copy().digest()
    if (!expected.equals(await this.#take(DIGEST_BYTES)))
      throw new RangeError('the backup is corrupt: its checksum is wrong')
    if (await this.#fill()) throw new RangeError('the backup is corrupt: it has trailing bytes')
    this.#isComplete = true
  }

  async #takeFrame(): Promise<Uint8Array> {
    const length = new DataView((await this.#take(LENGTH_BYTES)).buffer).getUint32(0)
    if (length > MAX_FRAME_BYTES)
      throw new RangeError('the backup is corrupt: a frame length is invalid')
    return await this.#take(length)
  }

  async #take(length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length)
    for (let at = 0; at < length;) {
      if (!(await this.#fill())) throw new RangeError('the backup is corrupt: it ends too early')
      const part = this.#buffered.subarray(0, length - at)
      bytes.set(part, at)
      at += part.length
      this.#buffered = this.#buffered.subarray(part.length)
    }
    this.#hash.update(bytes)
    return bytes
  }

  /** Refills the buffer. Returns false at the end of the input. */
  async #fill(): Promise<boolean> {
    while (this.#buffered.length === 0) {
      const next = await this.#source.next()
      if (next.done === true) return false
      this.#buffered = next.value
    }
    return true
  }
}

function parseInfo(frame: Uint8Array): BackupInfo {
  try {
    return INFO(JSON.parse(new TextDecoder().decode(frame)), 'header')
  } catch (cause) {
    throw new RangeError('the backup is corrupt: its header is invalid', { cause })
  }
}

function toFrame(data: Uint8Array): Uint8Array {
  const frame = new Uint8Array(LENGTH_BYTES + data.length)
  new DataView(frame.buffer).setUint32(0, data.length)
  frame.set(data, LENGTH_BYTES)
  return frame
}
