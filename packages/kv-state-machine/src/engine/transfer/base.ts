/** Determines how much history an incremental snapshot transfer can skip. */
import { CodecError } from '@coracle/raft-core/codec'
import { Reader, Writer } from '@coracle/raft-core/internal'
import { segmentIndex } from '../log/change-log.ts'
import type { Sequence } from '../ref.ts'
import type { HistoryView } from '../mvcc/mvcc-store.ts'
import { TRANSFER_VERSION } from './frames.ts'

/**
 * Describes the receiver's latest checkpoint, which serves as the base for an incremental snapshot.
 */
export type Base = Pick<HistoryView, 'numbering' | 'end' | 'compactRevision'>

export const NO_BASE: Base = { numbering: 0, end: 0, compactRevision: -1 }

export function encodeBase({ numbering, end, compactRevision }: Base): Uint8Array {
  const writer = new Writer()
  writer.u8(TRANSFER_VERSION)
  writer.u64(numbering)
  writer.u64(end)
  writer.u64(compactRevision + 1)
  return writer.finish()
}

/**
 * Decodes the description of the receiver's checkpoint. Returns null if its format is not
 * supported.
 */
export function decodeBase(bytes: Uint8Array): Base | null {
  try {
    const reader = new Reader(bytes)
    if (reader.u8() !== TRANSFER_VERSION) return null
    return { numbering: reader.u64(), end: reader.u64(), compactRevision: reader.u64() - 1 }
  } catch (error) {
    if (error instanceof CodecError) return null
    throw error
  }
}

/**
 * Returns the sequence number at which an incremental snapshot starts. Earlier records are not
 * sent, because the receiver already has them.
 */
export function sharedEnd(
  { numbering, log, sweep, compactRevision }: HistoryView,
  base: Base,
): Sequence {
  if (base.numbering !== numbering || base.compactRevision > compactRevision) return 0
  // If the sender has a compaction in progress, also send the records that the compaction has not
  // processed yet. The receiver needs them to resume the compaction, and may have deleted its own
  // copies.
  const sweepsAgain = base.compactRevision === compactRevision && sweep.next < sweep.end
  const end = sweepsAgain ? Math.min(base.end, sweep.next) : base.end
  return log.firsts[segmentIndex(log.firsts, end)] ?? 0
}
