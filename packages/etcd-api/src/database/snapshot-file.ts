/**
 * The `etcdctl snapshot save` format: an etcd database followed by its SHA-256 checksum. etcdctl
 * considers a file complete if its size modulo 512 is 32.
 */
import { createHash } from 'node:crypto'
import type { KvContents } from '@coracle/kv-state-machine'
import { checkFunction, checkMethods } from '@coracle/raft-core/checks'
import { etcdDatabase } from './write-database.ts'

export const SNAPSHOT_DIGEST_BYTES = 32

const CHUNK_BYTES = 32 * 1024

/** A snapshot chunk and the number of bytes remaining. */
export interface SnapshotPiece {
  readonly bytes: Uint8Array
  readonly remainingBytes: number
}

/** Provides the data for a snapshot. Implemented by the state machine. */
export interface SnapshotSource {
  contents(): KvContents
}

/**
 * Streams a snapshot in 32 KiB chunks, followed by its checksum.
 *
 * Each chunk reports how many bytes remain, so the data is read twice: once to compute the size and
 * once to send it. Concurrent writes do not affect either pass. `turn` is called periodically and
 * must yield to the event loop.
 */
export async function* etcdSnapshotPieces(
  source: SnapshotSource,
  turn: () => Promise<void>,
): AsyncGenerator<SnapshotPiece> {
  checkMethods('source', source, ['contents'])
  checkFunction('turn', turn)
  const contents = source.contents()
  try {
    const database = await etcdDatabase(contents, turn)
    yield* piecesWithDigest(database.pages(), database.sizeBytes)
  } finally {
    contents.close?.()
  }
}

/** Splits a stream of `sizeBytes` bytes into 32 KiB chunks and appends its checksum. */
async function* piecesWithDigest(
  chunks: AsyncIterable<Uint8Array>,
  sizeBytes: number,
): AsyncGenerator<SnapshotPiece> {
  let remainingBytes = sizeBytes
  const digest = createHash('sha256')
  for await (const bytes of pieces(chunks)) {
    digest.update(bytes)
    remainingBytes -= bytes.length
    yield { bytes, remainingBytes }
  }
  yield { bytes: new Uint8Array(digest.digest()), remainingBytes: 0 }
}

/** Repacks a stream into fixed-size chunks. The last chunk may be smaller. */
async function* pieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let piece = new Uint8Array(CHUNK_BYTES)
  let filled = 0
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const some = chunk.subarray(at, at + CHUNK_BYTES - filled)
      piece.set(some, filled)
      filled += some.length
      at += some.length
      if (filled < CHUNK_BYTES) continue
      yield piece
      piece = new Uint8Array(CHUNK_BYTES)
      filled = 0
    }
  }
  if (filled > 0) yield piece.subarray(0, filled)
}
