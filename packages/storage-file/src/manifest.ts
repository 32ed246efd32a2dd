import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { corruptionError, newerFormatError, type SnapshotMeta } from '@coracle/raft-core'
import {
  CodecError,
  Reader,
  readSnapshotMeta,
  Writer,
  writeSnapshotMeta,
} from '@coracle/raft-core/codec'
import { attempt } from './errors.ts'
import { replaceFile } from './files.ts'

export const MANIFEST_FILE = 'manifest'

const FORMAT_VERSION = 1
export const MARKER_BYTES = 8

/** One file of the write-ahead log. */
export interface SegmentInfo {
  /** The number in the file's name. */
  readonly file: number
  readonly bytes: number
  /**
   * Random bytes at the start of every record of this segment. A reused file gets new ones, which
   * invalidates its old records.
   */
  readonly marker: Uint8Array
}

export interface SnapshotInfo {
  /** The number in the file's name. */
  readonly file: number
  /** The total size of the chunks. */
  readonly bytes: number
  readonly meta: SnapshotMeta
}

/** The files that are in use. */
export interface Content {
  /** The number of the last durable record at the time of writing: the log must not end before it. */
  readonly lastRecord: number
  /** In the order of their records. */
  readonly segments: readonly SegmentInfo[]
  readonly snapshot: SnapshotInfo | null
}

export const EMPTY: Content = { lastRecord: 0, segments: [], snapshot: null }

/**
 * The list of all files in use, which reveals missing ones. It is a small file that every change replaces
 * atomically.
 */
export class Manifest {
  readonly #location: string
  readonly #fsync: boolean
  #content: Content
  #lastWrite: Promise<void> = Promise.resolve()

  constructor(location: string, content: Content, options: { readonly fsync: boolean }) {
    this.#location = location
    this.#content = content
    this.#fsync = options.fsync
  }

  get content(): Content {
    return this.#content
  }

  /** Changes some fields, and resolves when the change is durable. */
  async update(change: Partial<Content>): Promise<void> {
    const write = this.#lastWrite.then(() => this.#replace(change))
    this.#lastWrite = write.catch(() => {})
    await attempt(this.#location, () => write, MANIFEST_FILE)
  }

  async #replace(change: Partial<Content>): Promise<void> {
    // The log and the snapshots change different fields at the same time. A change is merged only
    // when its turn has come, so that it cannot undo the one before it.
    const content = { ...this.#content, ...change }
    const path = join(this.#location, MANIFEST_FILE)
    await replaceFile(path, encode(content), { fsync: this.#fsync })
    this.#content = content
  }
}

/** The manifest of a directory, or null if there is none. */
export async function readManifest(location: string): Promise<Content | null> {
  const bytes = await readFile(join(location, MANIFEST_FILE)).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  })
  if (bytes === null) return null
  try {
    return decode(bytes, location)
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause
    throw corruptionError(location, `the file ${MANIFEST_FILE} cannot be read`, cause)
  }
}

function encode({ lastRecord, segments, snapshot }: Content): Uint8Array {
  const writer = new Writer(256)
  writer.u32(0)
  writer.u32(FORMAT_VERSION)
  writer.u64(lastRecord)
  writer.u32(segments.length)
  for (const { file, bytes, marker } of segments) {
    writer.u64(file)
    writer.u64(bytes)
    writer.raw(marker)
  }
  writer.boolean(snapshot !== null)
  if (snapshot !== null) {
    writer.u64(snapshot.file)
    writer.u64(snapshot.bytes)
    writeSnapshotMeta(writer, snapshot.meta)
  }
  writer.patchU32(0, crc32(writer.since(4)))
  return writer.finish()
}

function decode(bytes: Buffer, location: string): Content {
  const reader = new Reader(bytes)
  if (reader.u32() !== crc32(bytes.subarray(4))) throw new CodecError('the checksum does not match')
  const version = reader.u32()
  if (version !== FORMAT_VERSION)
    throw newerFormatError(location, { found: version, supported: FORMAT_VERSION })
  const lastRecord = reader.u64()
  const segments = Array.from({ length: reader.count(16 + MARKER_BYTES) }, () => ({
    file: reader.u64(),
    bytes: reader.u64(),
    marker: reader.raw(MARKER_BYTES),
  }))
  const snapshot = reader.boolean()
    ? { file: reader.u64(), bytes: reader.u64(), meta: readSnapshotMeta(reader) }
    : null
  reader.end()
  return { lastRecord, segments, snapshot }
}
