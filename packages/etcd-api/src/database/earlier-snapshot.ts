/**
 * The legacy snapshot format: a 512-byte header, the state machine snapshot, zero padding to a
 * multiple of 512 bytes, and a SHA-256 checksum of the preceding bytes.
 */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { checkBytes, checkFunction, checkMethods } from '@coracle/raft-core/checks'
import { CodecError, Reader, Writer } from '@coracle/raft-core/codec'
import { ETCD_STORAGE_VERSION } from '../protocol/version.ts'
import { piecesWithDigest, type SnapshotPiece } from './snapshot-file.ts'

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

function encodeSnapshotInfo({
  payloadBytes,
  revision,
  keyCount,
  version,
}: SnapshotInfo): Uint8Array {
  const writer = new Writer(SNAPSHOT_BLOCK_BYTES)
  writer.raw(new TextEncoder().encode(MAGIC))
  writer.u32(FORMAT)
  for (const number of [payloadBytes, revision, keyCount]) writer.u64(number)
  writer.string(version)
  writer.raw(new Uint8Array(SNAPSHOT_BLOCK_BYTES - writer.length))
  return writer.finish()
}

/**
 * Streams a snapshot of the current state in the legacy format (see {@link decodeSnapshotInfo}).
 * `turn` must yield to the event loop. It is called repeatedly while the snapshot size is computed.
 */
export async function* earlierSnapshotPieces(
  stateMachine: KvStateMachine,
  turn: () => Promise<void>,
): AsyncGenerator<SnapshotPiece> {
  checkMethods('stateMachine', stateMachine, ['snapshot'])
  checkFunction('turn', turn)
  const [measured, payload] = [stateMachine.snapshot(), stateMachine.snapshot()]
  const { revision, keyCount } = stateMachine
  let payloadBytes = 0
  for await (const chunk of measured) {
    payloadBytes += chunk.length
    await turn()
  }
  const paddedBytes = SNAPSHOT_BLOCK_BYTES * Math.ceil(payloadBytes / SNAPSHOT_BLOCK_BYTES)
  async function* file(): AsyncGenerator<Uint8Array> {
    yield encodeSnapshotInfo({ payloadBytes, revision, keyCount, version: ETCD_STORAGE_VERSION })
    yield* payload
    yield new Uint8Array(paddedBytes - payloadBytes)
  }
  yield* piecesWithDigest(file(), SNAPSHOT_BLOCK_BYTES + paddedBytes)
}
