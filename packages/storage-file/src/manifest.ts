import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import type { SnapshotMeta } from '@coracle/raft-core'
import {
  corruptionError,
  newerFormatError,
  Reader,
  readSnapshotMeta,
  Writer,
  writeSnapshotMeta,
} from '@coracle/raft-core/internal'
import { CodecError } from '@coracle/raft-core/codec'
import { attempt } from './errors.ts'
import { ignoreMissing, replaceFile } from './files.ts'

export const MANIFEST_FILE = 'manifest'

const FORMAT_VERSION = 1
export const MARKER_BYTES = 8

/** A write-ahead log segment file. */
export interface SegmentInfo {
  /** Numeric suffix of the file name. */
  readonly file: number
  readonly bytes: number
  /**
   * Random bytes that prefix every record in this segment. A recycled file gets a new marker, which
   * invalidates its old records.
   */
  readonly marker: Uint8Array
}

export interface SnapshotInfo {
  /** Numeric suffix of the file name. */
  readonly file: number
  /** Snapshot size in bytes, excluding checksums. */
  readonly bytes: number
  readonly meta: SnapshotMeta
}

export function snapshotName(file: number): string {
  return `snapshot-${file}`
}

/** The manifest's contents: the set of live files. */
export interface Content {
  /** The last durable record number when the manifest was written. A shorter log is corrupt. */
  readonly lastRecord: number
  /** Live segments, oldest first. */
  readonly segments: readonly SegmentInfo[]
  readonly snapshot: SnapshotInfo | null
}

export const EMPTY: Content = { lastRecord: 0, segments: [], snapshot: null }

/**
 * A small file that lists all live files, so that missing files can be detected. Every update
 * replaces it atomically.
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

  /** Updates the given fields and resolves once the update is durable. */
  async update(change: Partial<Content>): Promise<void> {
    const write = this.#lastWrite.then(() => this.#replace(change))
    this.#lastWrite = write.catch(() => {})
    await attempt(this.#location, () => write, MANIFEST_FILE)
  }

  async #replace(change: Partial<Content>): Promise<void> {
    // Merge inside the queue, so that concurrent log and snapshot updates do not overwrite each
    // other.
    const content = { ...this.#content, ...change }
    const path = join(this.#location, MANIFEST_FILE)
    await replaceFile(path, encode(content), { fsync: this.#fsync })
    this.#content = content
  }
}

/** The manifest of a directory, or null if there is none. */
export async function readManifest(location: string): Promise<Content | null> {
  const bytes = await readFile(join(location, MANIFEST_FILE)).catch(ignoreMissing)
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
