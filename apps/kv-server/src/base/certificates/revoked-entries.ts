/**
 * Reads the entries of a revocation list (RFC 5280, section 5.1). The ASN.1 library would build objects for
 * every field in one step, which blocks the event loop for seconds if the list is long. It also misses the
 * entries of a list without `nextUpdate`.
 */
import { setImmediate } from 'node:timers/promises'

const [INTEGER, SEQUENCE, UTC_TIME, GENERALIZED_TIME] = [0x02, 0x30, 0x17, 0x18]
/**
 * In DER's long form, the first byte of a length is this flag plus the number of bytes that follow.
 */
const LONG_FORM = 0x80
export const INDEFINITE_LENGTH: number = LONG_FORM
const ENTRIES_PER_TURN = 5_000
/** Each entry needs about 60 bytes of memory. */
const MAX_ENTRIES = 1_000_000

interface Element {
  readonly tag: number
  readonly content: Uint8Array
  /** Includes the tag and the length. */
  readonly encoded: Uint8Array
}

/**
 * Passes each serial number to `add`, and returns the list without its entries. Rejects if the
 * entries are invalid.
 */
export async function extractEntries(
  der: Uint8Array,
  add: (serial: Uint8Array) => void,
): Promise<Uint8Array> {
  // DER has no indefinite lengths, but the library accepts them.
  if (der[1] === INDEFINITE_LENGTH) return der
  const [list] = elementsIn(der)
  if (der[list?.encoded.length ?? 0] === SEQUENCE) throw new RangeError('another list follows it')
  const [signed, ...signature] = elementsOf(list)
  const fields = [...elementsOf(signed)]
  // The entries follow `nextUpdate`, or `thisUpdate` if the list has no `nextUpdate`.
  const at = fields.findLastIndex(({ tag }) => tag === UTC_TIME || tag === GENERALIZED_TIME) + 1
  if (at === 0 || fields[at]?.tag !== SEQUENCE) return der
  let count = 0
  for (const entry of elementsOf(fields[at])) {
    const [serial] = elementsOf(entry)
    if (serial?.tag !== INTEGER) throw new RangeError('an entry has no serial number')
    if (++count > MAX_ENTRIES) throw new RangeError(`it has more than ${MAX_ENTRIES} entries`)
    add(serial.content)
    if (count % ENTRIES_PER_TURN === 0) await setImmediate()
  }
  const header = sequence(fields.toSpliced(at, 1).map(({ encoded }) => encoded))
  return sequence([header, ...signature.map(({ encoded }) => encoded)])
}

function elementsOf(element: Element | undefined): Iterable<Element> {
  if (element?.tag !== SEQUENCE) throw new RangeError('a sequence is missing')
  return elementsIn(element.content)
}

function* elementsIn(bytes: Uint8Array): Generator<Element> {
  for (let at = 0; at < bytes.length;) {
    const [tag = 0, first = LONG_FORM] = [bytes[at], bytes[at + 1]]
    const start = at + 2 + Math.max(0, first - LONG_FORM)
    const length =
      first < LONG_FORM
        ? first
        : bytes.subarray(at + 2, start).reduce((sum, byte) => sum * 0x100 + byte, 0)
    const end = start + length
    if (first === INDEFINITE_LENGTH || end > bytes.length)
      throw new RangeError('a length is invalid')
    yield { tag, content: bytes.subarray(start, end), encoded: bytes.subarray(at, end) }
    at = end
  }
}

function sequence(parts: readonly Uint8Array[]): Uint8Array {
  const encoded = Buffer.concat([Uint8Array.of(SEQUENCE, LONG_FORM + 4, 0, 0, 0, 0), ...parts])
  encoded.writeUInt32BE(encoded.length - 6, 2)
  return encoded
}
