/**
 * Repairs segment metadata affected by an integer overflow in version 0.1.
 *
 * That version could merge records that were 2^31 or more revisions apart into one segment, and
 * their revisions then wrapped around. The resulting negative deltas were written as a single byte,
 * which a decoder can mistake for the start of a longer varint. The records themselves are intact,
 * so the metadata is rebuilt from them.
 */
import { skipVarint, VarintReader } from '../../bytes/varint.ts'
import { readRestOfRow } from '../log/columns-codec.ts'
import { Columns, type Row } from '../log/columns.ts'
import { isDeletion, isIntact, pairOfChange, readSub } from '../log/record.ts'
import type { StoredSegment } from '../log/segment-file.ts'
import type { Sweep } from '../mvcc/superseded.ts'
import type { Sequence } from '../ref.ts'

/** A segment whose stored revisions may have overflowed. */
export interface OverflowCandidate {
  readonly stored: StoredSegment
  readonly count: number
  readonly records: Uint8Array
  /** Upper bound on the revision of the segment's last change. */
  readonly lastRevision: number
  /**
   * The progress of the last compaction. `sweep.end` is the sequence number of the first change
   * after the compacted revision.
   */
  readonly sweep: Sweep
}

interface Parsed extends Pick<Row, 'sequence' | 'ancestry' | 'end'> {
  readonly record: Uint8Array
}

/**
 * Rebuilds a segment's metadata from its records. Returns the stored metadata unchanged if it is
 * already correct or cannot be rebuilt.
 */
export function unwrappedColumns(candidate: OverflowCandidate): Columns {
  const { stored, count, sweep } = candidate
  const written = stored.columns(count)
  const parsed = parseRows(candidate, written.first)
  if (parsed === null) return written
  const rows = withRevisions(parsed, candidate.lastRevision)
  const isRight = ({ sequence, main, tombstone, end }: Row, slot: number): boolean =>
    written.offset(slot + 1) === end &&
    written.sequence(slot) === sequence &&
    (written.main(slot) === main ||
      (tombstone && (written.main(slot) >= sweep.revision || main < sweep.revision)))
  if (rows.every(isRight)) return written
  const columns = new Columns(written.first, rows[0]?.main ?? 0, count)
  for (const row of rows) columns.append(row)
  return columns
}

/**
 * Given a record and its revision (`main`), returns an upper bound on the previous record's
 * revision.
 */
export function revisionBefore(record: Uint8Array, main: number): number {
  return readSub(record) > 0 ? main : main - 1
}

/**
 * Recovers the revision of each record in a segment. A put record contains its revision. A delete
 * record does not, so its revision is inferred from the next change.
 */
function withRevisions(parsed: readonly Parsed[], lastRevision: number): Row[] {
  let latest = lastRevision
  return parsed
    .toReversed()
    .map(({ record, ...row }) => {
      const main = pairOfChange(record, latest).modRevision
      latest = revisionBefore(record, main)
      return { ...row, main, tombstone: isDeletion(record) }
    })
    .reverse()
}

/**
 * Parses metadata rows whose revision field may be either a single byte or a full varint. The
 * parser tries both lengths, and backtracks when a record's checksum does not match.
 */
function parseRows(
  { stored: { encoded }, count, records }: OverflowCandidate,
  first: Sequence,
): Parsed[] | null {
  const reader = new VarintReader()
  reader.bytes = encoded
  const flags = reader.next()
  const rows: Parsed[] = []
  const choices: { readonly at: number; readonly slot: number; readonly row?: Parsed }[] = [
    { at: reader.at, slot: 0 },
  ]
  for (let choice = choices.pop(); choice !== undefined; choice = choices.pop()) {
    const { at, slot, row } = choice
    if (row !== undefined) rows[slot - 1] = row
    if (slot === count && at === encoded.length) return rows
    if (slot === count || at >= encoded.length) continue
    reader.at = at
    const start = row?.end ?? 0
    const end = start + reader.next()
    const record = records.subarray(start, end)
    if (end > records.length || !isIntact(record)) continue
    for (const afterRevision of new Set([reader.at + 1, skipVarint(encoded, reader.at)])) {
      reader.at = afterRevision
      const rest = readRestOfRow(reader, flags, row === undefined ? first : row.sequence + 1)
      choices.push({ at: reader.at, slot: slot + 1, row: { ...rest, end, record } })
    }
  }
  return null
}
