/**
 * The file that `etcdctl snapshot save` writes: a database of etcd, followed by its SHA-256 checksum.
 * etcdctl recognizes a complete file by its size, 32 bytes more than a multiple of 512.
 */
import { createHash } from 'node:crypto'
import type { KvContents } from '@coracle/kv-state-machine'
import { checkFunction, checkMethods } from '@coracle/raft-core/checks'
import { etcdDatabase } from './write-database.ts'

export const SNAPSHOT_DIGEST_BYTES = 32

const CHUNK_BYTES = 32 * 1024

/** A piece of the file and the number of bytes after it. */
export interface SnapshotPiece {
  readonly bytes: Uint8Array
  readonly remainingBytes: number
}

/** A state machine has it. */
export interface SnapshotSource {
  contents(): KvContents
}

/**
 * A snapshot of the current state in pieces of 32 KiB; the last piece is the checksum. Each piece
 * tells the remaining bytes, so the file is measured before it is sent. Both passes read the same
 * point in time (copy on write). `turn` is awaited regularly, to yield to the event loop.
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

/** Chunks of `sizeBytes` in total as pieces of 32 KiB, then their checksum. */
export async function* piecesWithDigest(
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

/** Regroups chunks into pieces of equal size; the last may be smaller. */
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
