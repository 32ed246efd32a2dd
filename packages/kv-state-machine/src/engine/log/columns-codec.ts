/**
 * The on-disk encoding of segment metadata. Fields are delta-encoded, so each record's metadata
 * takes 2 to 15 bytes on disk, compared with 8 to 36 bytes in memory.
 */
import { VarintReader, writeVarint } from '../../bytes/varint.ts'
import { NO_REF, type Sequence } from '../ref.ts'
import { Columns, NO_ANCESTRY, type Row } from './columns.ts'

const HAS_SEQUENCES = 1
const HAS_LINKS = 2

/** Maximum encoded size of one record's metadata: six varints of up to eight bytes each. */
const MAX_ROW_BYTES = 48

/**
 * A scratch buffer that avoids an allocation for every encoded segment. Sharing it is safe, because
 * encoding is synchronous.
 */
let scratch = new Uint8Array(0)

/** Encodes the metadata of the first `count` records. */
export function encodeColumns(columns: Columns, count: number): Uint8Array {
  if (scratch.length <= count * MAX_ROW_BYTES) scratch = new Uint8Array(1 + count * MAX_ROW_BYTES)
  const bytes = scratch
  const hasSequences = count > 0 && columns.sequence(count - 1) !== columns.first + count - 1
  const hasLinks = columns.hasLinks
  bytes[0] = (hasSequences ? HAS_SEQUENCES : 0) | (hasLinks ? HAS_LINKS : 0)
  let at = 1
  let main = columns.firstRevision
  let next = columns.first
  for (let slot = 0; slot < count; slot++) {
    const sequence = columns.sequence(slot)
    at = writeVarint(bytes, at, columns.offset(slot + 1) - columns.offset(slot))
    at = writeVarint(bytes, at, 2 * (columns.main(slot) - main) + Number(columns.isTombstone(slot)))
    main = columns.main(slot)
    if (hasSequences) at = writeVarint(bytes, at, sequence - next)
    next = sequence + 1
    if (!hasLinks) continue
    const previous = columns.previous(slot)
    // Store the link to the key's previous version as a delta. Deltas are always positive, so 0
    // means that there is no previous version.
    at = writeVarint(bytes, at, previous === NO_REF ? 0 : 2 * sequence - previous)
    if (previous === NO_REF) continue
    at = writeVarint(bytes, at, 2 * sequence - columns.jump(slot))
    at = writeVarint(bytes, at, columns.span(slot))
  }
  return bytes.slice(0, at)
}

/** Decodes the metadata of `count` records. The caller must have verified the input's checksum. */
export function decodeColumns(
  bytes: Uint8Array,
  { first, firstRevision, count }: Pick<Columns, 'first' | 'firstRevision' | 'count'>,
): Columns {
  const columns = new Columns(first, firstRevision, count)
  const reader = new VarintReader()
  reader.bytes = bytes
  const flags = reader.next()
  let end = 0
  let main = firstRevision
  let next = first
  for (let slot = 0; slot < count; slot++) {
    end += reader.next()
    const revision = reader.next()
    main += Math.floor(revision / 2)
    const { sequence, ancestry } = readRestOfRow(reader, flags, next)
    next = sequence + 1
    columns.append({ sequence, main, tombstone: revision % 2 === 1, ancestry, end })
  }
  return columns
}

/**
 * Decodes a record's sequence number and its pointers to older versions. The sequence number is
 * stored as a delta from `next`, the expected sequence number.
 */
export function readRestOfRow(
  reader: VarintReader,
  flags: number,
  next: Sequence,
): Pick<Row, 'sequence' | 'ancestry'> {
  const sequence = flags & HAS_SEQUENCES ? next + reader.next() : next
  const distance = flags & HAS_LINKS ? reader.next() : 0
  if (distance === 0) return { sequence, ancestry: NO_ANCESTRY }
  const ref = 2 * sequence
  return {
    sequence,
    ancestry: { previous: ref - distance, jump: ref - reader.next(), span: reader.next() },
  }
}
