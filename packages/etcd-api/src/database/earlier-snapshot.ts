/**
 * The snapshot files of earlier releases: a header of 512 bytes, the state machine's snapshot, zero
 * padding to the next multiple of 512, and the SHA-256 checksum of all of it.
 */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { checkBytes, checkFunction, checkMethods } from '@coracle/raft-core/checks'
import { CodecError, Reader, Writer } from '@coracle/raft-core/codec'
import { ETCD_STORAGE_VERSION } from '../protocol/version.ts'
import { piecesWithDigest, type SnapshotPiece } from './snapshot-file.ts'

export const SNAPSHOT_BLOCK_BYTES = 512

const MAGIC = 'coracle snapshot\n'
const FORMAT = 1

/** The header of a snapshot file of an earlier release. */
export interface SnapshotInfo {
  /** The size of the state machine's snapshot, which starts after the first 512 bytes. */
  readonly payloadBytes: number
  readonly revision: number
  readonly keyCount: number
  /** The corresponding storage version of etcd. */
  readonly version: string
}

/** Decodes the first 512 bytes. Throws a CodecError if they are not such a header. */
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
 * The current state as a file that {@link decodeSnapshotInfo} describes. `turn` is awaited regularly
 * while it is measured.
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
