/**
 * Helpers for repairing diverged replicas. A healthy replica splits its snapshot into chunks and
 * sends them as Raft log entries.
 */
import type { Command, LogIndex, NodeId } from '@coracle/raft-core'
import type { Entry, SnapshotChunk } from '../state/entries.ts'

/**
 * Buffers an incoming snapshot. Also buffers later log entries, which must be reapplied after the
 * snapshot is restored.
 */
export class IncomingTransfer {
  readonly chunks: Uint8Array[] = []
  readonly later: Command[] = []
  readonly transfer: LogIndex
  readonly source: NodeId
  /** Arrival time of the latest snapshot chunk. Initially, the transfer's start time. */
  progressAtMs: number

  constructor({
    transfer,
    source,
    progressAtMs,
  }: Pick<IncomingTransfer, 'transfer' | 'source' | 'progressAtMs'>) {
    this.transfer = transfer
    this.source = source
    this.progressAtMs = progressAtMs
  }

  /**
   * Buffers a log entry or snapshot chunk, ignoring duplicate chunks. Returns true if a chunk was
   * added.
   */
  add(command: Command, entry: Entry): boolean {
    if (entry.type !== 'part') this.later.push(command)
    else if (entry.transfer === this.transfer && entry.number === this.chunks.length) {
      this.chunks.push(entry.bytes)
      return true
    }
    return false
  }
}

export function toChunkEntries(
  chunks: readonly Uint8Array[],
  { transfer, maxBytes }: { readonly transfer: LogIndex; readonly maxBytes: number },
): SnapshotChunk[] {
  return splitChunks(chunks, maxBytes).map((bytes, number, { length }) => ({
    type: 'part',
    transfer,
    number,
    isLast: number === length - 1,
    bytes,
  }))
}

export function splitChunks(chunks: readonly Uint8Array[], maxBytes: number): Uint8Array[] {
  return chunks.flatMap((chunk) =>
    Array.from({ length: Math.ceil(chunk.length / maxBytes) }, (_, at) =>
      chunk.subarray(at * maxBytes, (at + 1) * maxBytes),
    ),
  )
}
