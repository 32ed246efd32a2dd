/** Pairs as elements of a repeated protobuf field, without an object for each. */
import { varintBytes, writeVarint, writeVarint64 } from '../../bytes/varint.ts'
import {
  CREATE_REVISION,
  KEY,
  LEASE,
  MOD_REVISION,
  pairOffset,
  VERSION,
  view,
} from '../log/record.ts'
import type { Head, Selection } from './selection.ts'

const DELIMITED = 2
/** Parsers read a length of at most this many bytes. */
const MAX_LENGTH_BYTES = 5

/**
 * A record is an encoded pair after a header. Tag and length take the place of that header, as varints
 * padded to its size, which protobuf allows. So the size of an answer is known from the columns.
 * `target` has the size of all records, and may hold some at their places already.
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

function writePadded(target: Uint8Array, start: number, end: number, value: number): void {
  let rest = value
  for (let at = start; at < end - 1; at++, rest >>>= 7) target[at] = rest | 0x80
  if (rest > 0x7f) throw new RangeError(`a pair of ${value} bytes is too large to be encoded`)
  target[end - 1] = rest
}

/** The size of one element of {@link encodeKeys}. */
export function keyElementBytes(selection: Selection, at: number): number {
  const bytes = pairBytes(selection.keyLength(at), selection.main(at), selection.head(at))
  return 1 + varintBytes(bytes) + bytes
}

/** The versions [from, to) of a selection, whose keys have `keyBytes` together. */
export interface KeyRun {
  readonly from: number
  readonly to: number
  readonly keyBytes: number
}

/** The most that an element has besides its key. */
const MAX_OVERHEAD_BYTES = 50

/** Encodes pairs without their values, from the index. */
export function encodeKeys(
  selection: Selection,
  { from, to, keyBytes }: KeyRun,
  field: number,
): Uint8Array {
  const bytes = new Uint8Array(keyBytes + (to - from) * MAX_OVERHEAD_BYTES)
  let end = 0
  for (let at = from; at < to; at++) {
    const keyLength = selection.keyLength(at)
    const main = selection.main(at)
    const head = selection.head(at)
    end = writeField(bytes, end, (field << 3) | DELIMITED, pairBytes(keyLength, main, head))
    end = selection.copyKey(at, bytes, writeField(bytes, end, KEY, keyLength))
    end = writeField(bytes, end, CREATE_REVISION, head.createRevision)
    end = writeField(bytes, end, MOD_REVISION, main)
    end = writeField(bytes, end, VERSION, head.version)
    if (head.lease === 0n) continue
    bytes[end] = LEASE
    end = writeVarint64(bytes, end + 1, head.lease)
  }
  return view(bytes, 0, end)
}

function writeField(target: Uint8Array, at: number, tag: number, value: number): number {
  target[at] = tag
  return writeVarint(target, at + 1, value)
}

const scratch = new Uint8Array(10)

function pairBytes(
  keyLength: number,
  main: number,
  { createRevision, version, lease }: Head,
): number {
  const numbers = varintBytes(createRevision) + varintBytes(main) + varintBytes(version)
  const leaseBytes = lease === 0n ? 0 : 1 + writeVarint64(scratch, 0, lease)
  return 4 + varintBytes(keyLength) + keyLength + numbers + leaseBytes
}
