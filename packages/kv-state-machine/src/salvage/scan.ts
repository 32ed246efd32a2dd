/** Finds records by their form and their checksum, in a file that has lost the columns which lead to them. */
import { skipVarint, VarintReader } from '../bytes/varint.ts'
import { CHECKSUM_BYTES, isIntact } from '../engine/log/record.ts'

/** The tags of `mvccpb.KeyValue`, in the order of a record, and whether a put may lack each. */
const FIELDS = [
  { tag: 0x0a, isOptional: true },
  { tag: 0x10, isOptional: false },
  { tag: 0x18, isOptional: false },
  { tag: 0x20, isOptional: false },
  { tag: 0x2a, isOptional: true },
  { tag: 0x30, isOptional: true },
]
/** The wire type of a field whose varint is a length. */
const DELIMITED = 2
const VERSION_TAG = 0x20
const MAX_VARINT_BYTES = 10

/** The intact records of puts. */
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
  // Unbounded, a long run of 0xff would be read once for each of its bytes.
  reader.at = sub + skipVarint(bytes.subarray(sub, sub + MAX_VARINT_BYTES), 0)
  for (const { tag, isOptional } of FIELDS) {
    if (bytes[reader.at] !== tag) {
      if (isOptional) continue
      return null
    }
    reader.at += 1
    const number = reader.next()
    if (tag % 8 === DELIMITED) reader.at += number
    // The next record may begin with the byte of a tag, so each possible end is tried.
    const record = bytes.subarray(start, reader.at)
    if (tag >= VERSION_TAG && isIntact(record)) return record
  }
  return null
}
