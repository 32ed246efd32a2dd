/**
 * The legacy snapshot format: a 512-byte header, the state machine snapshot, zero padding to a
 * multiple of 512 bytes, and a SHA-256 checksum of the preceding bytes.
 */
import { checkBytes } from '@coracle/raft-core/checks'
import { CodecError } from '@coracle/raft-core/codec'
import { Reader } from '@coracle/raft-core/internal'

export const SNAPSHOT_BLOCK_BYTES = 512

const MAGIC = 'coracle snapshot\n'
const FORMAT = 1

/** The header of a legacy snapshot file. */
export interface SnapshotInfo {
  /** The size of the state machine's snapshot, which starts after the first 512 bytes. */
  readonly payloadBytes: number
  readonly revision: number
  readonly keyCount: number
  /** The equivalent etcd storage version. */
  readonly version: string
}

/** Decodes a 512-byte legacy snapshot header. Throws a CodecError if it is invalid. */
export function decodeSnapshotInfo(block: Uint8Array): SnapshotInfo {
  checkBytes('block', block)
  const magic = new TextEncoder().encode(MAGIC)
  if (!magic.every((byte, at) => block[at] === byte)) throw new CodecError('not a snapshot')
  const reader = new Reader(block.subarray(magic.length))
  const format = reader.u32()
  if (format !== FORMAT) throw new CodecError(`unknown snapshot format ${format}`)
  return {
    payloadBytes: reader.u64(),
    revision: reader.u64(),
    keyCount: reader.u64(),
    version: reader.string(),
  }
}
