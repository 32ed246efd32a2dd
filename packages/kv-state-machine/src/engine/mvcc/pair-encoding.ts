/** Encodes key-value pairs as a repeated protobuf field without allocating intermediate objects. */
import { varintBytes, writeVarint, writeVarint64 } from '../../bytes/varint.ts'
import type { Newest, Page } from '../index/page.ts'
import { CREATE_REVISION, KEY, LEASE, MOD_REVISION, pairOffset, VERSION } from '../log/record.ts'

const DELIMITED = 2
/** Maximum size of a length varint that protobuf parsers accept. */
const MAX_LENGTH_BYTES = 5

/**
 * Encodes log records as a repeated protobuf field. Each record already contains an encoded
 * `KeyValue`. Only the record header needs to be overwritten with a protobuf tag and length, which
 * are padded to the header's size.
 *
 * `target` must be exactly as large as all records combined. Records that were read directly into
 * `target` are not copied again.
 */
export function encodeRecords(
  records: readonly Uint8Array[],
  target: Uint8Array,
  field: number,
): Uint8Array {
  const { buffer } = target
  let at = 0
  for (const record of records) {
    if (record.buffer !== buffer) target.set(record, at)
    const header = pairOffset(record)
    const lengthAt = at + Math.max(1, header - MAX_LENGTH_BYTES)
    writePadded(target, at, lengthAt, (field << 3) | DELIMITED)
    writePadded(target, lengthAt, at + header, record.length - header)
    at += record.length
  }
  return target
}

/** Writes a varint, padded to exactly `end - start` bytes. */
function writePadded(target: Uint8Array, start: number, end: number, value: number): void {
  let at = writeVarint(target, start, value)
  if (at > end) throw new RangeError(`${value} is too large to be encoded in ${end - start} bytes`)
  for (; at < end; at++) {
    target[at - 1] = (target[at - 1] as number) | 0x80
    target[at] = 0
  }
}

/** Maximum encoded size of one entry in a keys-only response, excluding the key itself. */
export const MAX_KEY_OVERHEAD_BYTES = 50

/** Returns the number of bytes that {@link KeyEncoder} writes for one key. */
export function keyElementBytes(keyLength: number, version: Newest, revisionBytes: number): number {
  const bytes = pairBytes(keyLength, version, revisionBytes)
  return 1 + varintBytes(bytes) + bytes
}

/** Encodes keys-only results directly from the index. */
export class KeyEncoder {
  end = 0
  readonly #target: Uint8Array
  readonly #tag: number
  readonly #revisionBytes: number

  /** Mod revisions are padded to `revisionBytes` bytes. */
  constructor(target: Uint8Array, field: number, revisionBytes: number) {
    this.#target = target
    this.#tag = (field << 3) | DELIMITED
    this.#revisionBytes = revisionBytes
  }

  add(page: Page, slot: number, version: Newest, main: number): void {
    const target = this.#target
    const width = this.#revisionBytes
    const keyLength = page.keyLength(slot)
    let at = writeField(target, this.end, this.#tag, pairBytes(keyLength, version, width))
    at = page.copyKey(slot, target, writeField(target, at, KEY, keyLength))
    at = writeField(target, at, CREATE_REVISION, version.createRevision)
    target[at++] = MOD_REVISION
    writePadded(target, at, at + width, main)
    at = writeField(target, at + width, VERSION, version.version)
    if (version.lease !== 0n) {
      target[at] = LEASE
      at = writeVarint64(target, at + 1, version.lease)
    }
    this.end = at
  }
}

function writeField(target: Uint8Array, at: number, tag: number, value: number): number {
  target[at] = tag
  return writeVarint(target, at + 1, value)
}

const scratch = new Uint8Array(10)

function pairBytes(
  keyLength: number,
  { createRevision, version, lease }: Newest,
  revisionBytes: number,
): number {
  const numbers = varintBytes(createRevision) + revisionBytes + varintBytes(version)
  const leaseBytes = lease === 0n ? 0 : 1 + writeVarint64(scratch, 0, lease)
  return 4 + varintBytes(keyLength) + keyLength + numbers + leaseBytes
}
