/** Scans a segment file whose metadata is lost, identifying records by structure and checksum. */
import { skipVarint, VarintReader } from '../bytes/varint.ts'
import { CHECKSUM_BYTES, isIntact } from '../engine/log/record.ts'

/** The `mvccpb.KeyValue` fields of a put record, in order. */
const FIELDS = [
  { tag: 0x0a, isOptional: true },
  { tag: 0x10, isOptional: false },
  { tag: 0x18, isOptional: false },
  { tag: 0x20, isOptional: false },
  { tag: 0x2a, isOptional: true },
  { tag: 0x30, isOptional: true },
]
/** The protobuf wire type for length-delimited fields. */
const DELIMITED = 2
const VERSION_TAG = 0x20
const MAX_VARINT_BYTES = 10

/** Yields every intact put record in `bytes`. */
export function* putsIn(bytes: Uint8Array): Generator<Uint8Array, void, undefined> {
  for (let at = 0; at < bytes.length;) {
    const record = putAt(bytes, at)
    if (record !== null) yield record
    at += record?.length ?? 1
  }
}

function putAt(bytes: Uint8Array, start: number): Uint8Array | null {
  const sub = start + CHECKSUM_BYTES
  const reader = new VarintReader()
  reader.bytes = bytes
  // Limit the varint length to avoid quadratic time on a long run of 0xff bytes.
  reader.at = sub + skipVarint(bytes.subarray(sub, sub + MAX_VARINT_BYTES), 0)
  for (const { tag, isOptional } of FIELDS) {
    if (bytes[reader.at] !== tag) {
      if (isOptional) continue
      return null
    }
    reader.at += 1
    const number = reader.next()
    if (tag % 8 === DELIMITED) reader.at += number
    // The last fields are optional, so the record could end here. Use the checksum to decide,
    // because the first byte of the next record may happen to look like a field tag.
    const record = bytes.subarray(start, reader.at)
    if (tag >= VERSION_TAG && isIntact(record)) return record
  }
  return null
}
