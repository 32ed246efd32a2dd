import type { LogIndex } from '@coracle/raft-core'
import type { Batch, Call, ChecksumEntry } from '../state/entries.ts'
import type { Sessions } from '../state/sessions.ts'

interface Computed {
  readonly calls: readonly Call[]
  readonly sum: number
}

/**
 * Detects divergence by comparing command results across replicas. The replica that submitted a
 * batch writes a result checksum to the Raft log, and every replica verifies its local results
 * against that checksum.
 */
export class ResultChecksums {
  /**
   * Checksums of local results, kept until the submitting replica's checksum arrives. Keyed by
   * session id, then by batch sequence number.
   */
  readonly #awaited = new Map<LogIndex, Map<number, Computed>>()

  ran({ session, sequence, calls }: Batch, sum: number): void {
    const batches = this.#awaited.get(session) ?? new Map<number, Computed>()
    this.#awaited.set(session, batches.set(sequence, { calls, sum }))
  }

  /**
   * Compares the entry's checksums with the local results. Returns the calls in the first
   * mismatching batch, or null if all batches match.
   */
  compare(entry: Batch | ChecksumEntry): readonly Call[] | null {
    const batches = this.#awaited.get(entry.session)
    if (batches === undefined) return null
    const { receipts = [] } = entry
    let differing: readonly Call[] | null = null
    for (let at = 0; at < receipts.length; at += 2) {
      const computed = batches.get(receipts[at] as number)
      batches.delete(receipts[at] as number)
      if (computed !== undefined && computed.sum !== receipts[at + 1]) differing ??= computed.calls
    }
    // Evict batches that the submitting replica abandoned, for example after a timeout. Their
    // checksums will never arrive.
    for (const sequence of batches.keys()) {
      if (entry.type === 'receipt' || sequence >= entry.floor) break
      batches.delete(sequence)
    }
    return differing
  }

  /** Discards the checksums for closed sessions. */
  retain(sessions: Sessions): void {
    for (const id of this.#awaited.keys()) if (!sessions.has(id)) this.#awaited.delete(id)
  }
}

/** Returns the unique command names as a comma-separated list. */
export function formatCalls(calls: readonly Call[]): string {
  return [...new Set(calls.map(([name]) => name))].join(', ')
}
