/**
 * Fast path that lists rows directly from an embedded member. It is used for queries that do not
 * track their reads, so it can skip the snapshot cache and the write buffer.
 */
import type { TextRange } from '@coracle/etcd-client/internal'
import type { Attempt } from '../commit/attempt.ts'
import { FIRST_PAGE_ROWS, type ScanOptions } from '../commit/source.ts'
import type { Stored } from '../commit/stored.ts'
import { type Range, skipPast } from '../format/keys.ts'
import type { Entry } from './definition.ts'

/**
 * The number of rows per batch. It must not exceed 128, the embedded member's limit on synchronous
 * disk reads.
 */
const BATCH_ROWS = FIRST_PAGE_ROWS / 2
/**
 * Batches up to this size take about a millisecond to parse, so they are parsed without yielding.
 */
const SMALL_BATCH_BYTES = 128 << 10

export interface Candidates {
  /** The storage keys of the scanned rows or index entries. */
  readonly keys: readonly string[]
  /** One row per key, or null for an expired row or a stale index entry. */
  readonly rows: readonly (Entry | null)[]
}

/** A batch of scanned keys and their unparsed rows. */
export interface DirectBatch {
  readonly keys: readonly string[]
  readonly stored: readonly Stored[]
  readonly toRow: (stored: Stored, at: number) => Entry | null
}

export interface DirectSource {
  readonly attempt: Attempt
  /** Reads one batch of rows. Returns null if the embedded member cannot serve the read. */
  readBatch(range: TextRange, revision: number): DirectBatch | null
}

/**
 * Scans a range directly from an embedded member. Returns null if the caller must fall back to a
 * normal scan, which uses the same revision.
 */
export async function tryScanDirectly(
  source: DirectSource,
  range: Range,
  { limit, reverse }: ScanOptions,
): Promise<Candidates | null> {
  const { snapshot, store } = source.attempt
  const { clock, directReader, pacer } = store
  const keys: string[] = []
  const rows: (Entry | null)[] = []
  for (let rest = range; keys.length < limit;) {
    if (directReader.isSpent) await clock.nextTurn()
    // Concurrent queries have used up this event-loop iteration's read budget. Fall back to a
    // normal scan, which queues its reads.
    if (directReader.isSpent && keys.length === 0) return null
    if (snapshot.revision === 0 && !snapshot.tryLoadSync([])) return null
    const size = Math.min(limit - keys.length, BATCH_ROWS)
    const batch = source.readBatch(
      { from: rest.from, to: rest.to, limit: size, reverse },
      snapshot.revision,
    )
    if (batch === null) return null
    const { stored, toRow } = batch
    const bytes = stored.reduce((sum, { value = '' }) => sum + value.length, 0)
    keys.push(...batch.keys)
    rows.push(...(bytes <= SMALL_BATCH_BYTES ? stored.map(toRow) : await pacer.map(stored, toRow)))
    if (stored.length < size || keys.length === limit) break
    rest = skipPast(rest, keys.at(-1) as string, reverse)
    if (keys.length % FIRST_PAGE_ROWS === 0) await pacer.yield()
  }
  return { keys, rows }
}
