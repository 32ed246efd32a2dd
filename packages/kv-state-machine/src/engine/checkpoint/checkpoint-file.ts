/**
 * The checkpoint file format. A checkpoint lists the segment and index files, and stores all
 * remaining state. An optional second block holds the cluster id. Releases that do not know that
 * block read only the first.
 */
import type { DurableSnapshotMeta } from '@coracle/raft-core'
import {
  type Reader,
  readSnapshotMeta,
  Writer,
  writeSnapshotMeta,
} from '@coracle/raft-core/internal'
import { forEach, type Task } from '../../tasks/task.ts'
import type { KeysInfo } from '../mvcc/mvcc-store.ts'
import { block, FILE_HEADER, readBlock } from '../files/blocks.ts'
import type { FileInfo, StoredFile } from '../files/stored-file.ts'

/** A segment's metadata at the time of the checkpoint. */
export interface SegmentInfo {
  /** Index of the segment's file in the checkpoint's file list. */
  readonly file: number
  readonly at: number
  /**
   * The number of records in this segment at checkpoint time. The file may contain newer records,
   * which recovery ignores because it replays those changes from the Raft log.
   */
  readonly count: number
  /** Bitmap of compacted records, or null if there are none. */
  readonly dead: Uint8Array | null
}

export interface Checkpoint {
  readonly meta: DurableSnapshotMeta
  readonly keys: KeysInfo
  readonly index: FileInfo
  readonly files: readonly FileInfo[]
  readonly segments: readonly SegmentInfo[]
  /**
   * All state other than keys (revisions, members, alarms, leases and users), in snapshot format.
   */
  readonly rest: Uint8Array
}

/** Returns the contents of a checkpoint file. */
export function* encodeCheckpoint(checkpoint: Checkpoint): Task<readonly Uint8Array[]> {
  const { files, segments } = checkpoint
  const writer = new Writer(256 + segments.length * 96 + checkpoint.rest.byteLength)
  writeSnapshotMeta(writer, checkpoint.meta)
  writeKeysInfo(writer, checkpoint.keys)
  writeFile(writer, checkpoint.index)
  writer.u32(files.length)
  for (const file of files) writeFile(writer, file)
  writer.u32(segments.length)
  yield* forEach(segments, ({ file, at, count, dead }) => {
    writer.u32(file)
    writer.u32(at)
    writer.u32(count)
    writeDead(writer, dead)
  })
  writer.bytes(checkpoint.rest)
  const content = [FILE_HEADER, block(writer.finish())]
  const { clusterId } = checkpoint.meta
  if (clusterId === undefined) return content
  const owner = new Writer(8)
  owner.u64(clusterId)
  return [...content, block(owner.finish())]
}

/** Reads a checkpoint file, without checking its header. */
export async function readCheckpointFile(file: StoredFile): Promise<Checkpoint> {
  const { content, end } = await readBlock(file, FILE_HEADER.byteLength)
  const checkpoint = decodeCheckpoint(content)
  if ((await file.read(end, 1)).byteLength === 0) return checkpoint
  const clusterId = (await readBlock(file, end)).content.u64()
  return { ...checkpoint, meta: { ...checkpoint.meta, clusterId } }
}

function decodeCheckpoint(reader: Reader): Checkpoint {
  const meta = readSnapshotMeta(reader)
  const keys = readKeysInfo(reader)
  const index = readFile(reader)
  const files = Array.from({ length: reader.count(17) }, () => readFile(reader))
  const segments = Array.from({ length: reader.count(16) }, (): SegmentInfo => {
    const [file, at, count] = [reader.u32(), reader.u32(), reader.u32()]
    return { file, at, count, dead: readDead(reader) }
  })
  const rest = reader.bytes()
  reader.end()
  return { meta, keys, index, files, segments, rest }
}

export function writeKeysInfo(writer: Writer, { numbering, end, sweep, keyBytes }: KeysInfo): void {
  writer.u64(numbering)
  writer.u64(end)
  writer.u64(sweep.next)
  writer.u64(sweep.end)
  // The revision can be -1, so add 1 to store it as an unsigned integer.
  writer.u64(sweep.revision + 1)
  writer.u64(keyBytes)
}

export function readKeysInfo(reader: Reader): KeysInfo {
  const [numbering, end] = [reader.u64(), reader.u64()]
  const sweep = { next: reader.u64(), end: reader.u64(), revision: reader.u64() - 1 }
  return { numbering, end, sweep, keyBytes: reader.u64() }
}

export function writeDead(writer: Writer, dead: SegmentInfo['dead']): void {
  writer.bytes(dead ?? NONE)
}

export function readDead(reader: Reader): SegmentInfo['dead'] {
  const dead = reader.bytes()
  return dead.byteLength === 0 ? null : dead.slice()
}

const NONE = new Uint8Array(0)

function writeFile(writer: Writer, { name, bytes, blocksAt }: FileInfo): void {
  writer.shortString(name)
  writer.u64(bytes)
  writer.u64(blocksAt)
}

function readFile(reader: Reader): FileInfo {
  return { name: reader.shortString(), bytes: reader.u64(), blocksAt: reader.u64() }
}
