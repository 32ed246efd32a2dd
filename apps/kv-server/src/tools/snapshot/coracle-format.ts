/** Snapshots of earlier releases: a header of 512 bytes, then a snapshot of the state machine. */
import { decodeSnapshotInfo, SNAPSHOT_BLOCK_BYTES } from '@coracle/etcd-api'
import { type KvStateMachine, kvStateMachine } from '@coracle/kv-state-machine'
import type { SnapshotContent } from './content.ts'

export function isCoracleSnapshot(header: Uint8Array): boolean {
  try {
    decodeSnapshotInfo(header)
    return true
  } catch {
    return false
  }
}

export function coracleSnapshot(
  header: Uint8Array,
  file: {
    readonly sizeBytes: number
    /** The bytes in [from, to). */
    read(from: number, to: number): AsyncIterable<Uint8Array>
  },
): SnapshotContent {
  const { payloadBytes, revision, keyCount, version } = decodeSnapshotInfo(header)
  const end = SNAPSHOT_BLOCK_BYTES + payloadBytes
  if (file.sizeBytes < end) throw new RangeError(`it is truncated, at byte ${file.sizeBytes}`)
  const load = async (): Promise<KvStateMachine> => {
    const stateMachine = kvStateMachine()
    await stateMachine.restore(file.read(SNAPSHOT_BLOCK_BYTES, end))
    return stateMachine
  }
  return {
    async status() {
      const hash = (await load()).hash()
      return { hash, revision, totalKey: keyCount, totalSize: file.sizeBytes, version }
    },
    contents: async () => (await load()).contents(),
  }
}
