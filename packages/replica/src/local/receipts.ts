import type { LogIndex } from '@coracle/raft-core'
import type { Batch, Call, Receipt } from '../state/entries.ts'
import { type Outcome, sumOutcomes } from '../state/outcome.ts'
import type { Sessions } from '../state/sessions.ts'

interface Computed {
  readonly calls: readonly Call[]
  readonly sum: number
}

/** Compares locally computed outcomes with the outcomes that were returned to callers. */
export class Receipts {
  /** Batches awaiting the proposer's outcome checksum, by session and sequence number. */
  readonly #awaited = new Map<LogIndex, Map<number, Computed>>()

  ran({ session, sequence, calls }: Batch, outcomes: readonly Outcome[]): void {
    const batches = this.#awaited.get(session) ?? new Map<number, Computed>()
    this.#awaited.set(session, batches.set(sequence, { calls, sum: sumOutcomes(outcomes) }))
  }

  /** Returns the calls of the first batch whose outcomes differ, or null. */
  compare(entry: Batch | Receipt): readonly Call[] | null {
    const batches = this.#awaited.get(entry.session)
    if (batches === undefined) return null
    const { receipts = [] } = entry
    let differing: readonly Call[] | null = null
    for (let at = 0; at < receipts.length; at += 2) {
      const computed = batches.get(receipts[at] as number)
      batches.delete(receipts[at] as number)
      if (computed !== undefined && computed.sum !== receipts[at + 1]) differing ??= computed.calls
    }
    // Drop abandoned batches, whose checksums will never arrive.
    for (const sequence of batches.keys()) {
      if (entry.type === 'receipt' || sequence >= entry.floor) break
      batches.delete(sequence)
    }
    return differing
  }

  /** Drops the data of all other sessions. */
  retain(sessions: Sessions): void {
    for (const id of this.#awaited.keys()) if (!sessions.has(id)) this.#awaited.delete(id)
  }
}

/** Formats the distinct command names for a message. */
export function formatCalls(calls: readonly Call[]): string {
  return [...new Set(calls.map(([name]) => name))].join(', ')
}
