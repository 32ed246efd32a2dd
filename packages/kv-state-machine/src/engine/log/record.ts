/**
 * Record format: a checksum, the sub-revision, and an etcd `mvccpb.KeyValue` (key only for
 * deletes). These are the same bytes that etcd stores and hashes.
 */
import { crc32 } from '@coracle/raft-core/codec'
import { skipVarint, VarintReader, writeVarint, writeVarint64 } from '../../bytes/varint.ts'
import type { KeyValue } from '../key-value.ts'
import type { Key } from '../key.ts'

/** A single put or delete. */
export interface Change {
  readonly key: Key
  /**
   * The revision of the change (etcd's "main" revision). `sub` is the change's zero-based position
   * within that revision.
   */
  readonly main: number
  readonly sub: number
  readonly tombstone: boolean
  readonly createRevision: number
  readonly version: number
  readonly lease: bigint
  readonly value: Uint8Array
}

/** Space reserved for the record's CRC-32, which is computed at flush time. */
export const CHECKSUM_BYTES = 4
/** Maximum record size excluding the key and value. */
const OVERHEAD_BYTES = 64

/** Protobuf field tags. */
export const KEY = 0x0a
export const CREATE_REVISION = 0x10
export const MOD_REVISION = 0x18
export const VERSION = 0x20
const VALUE = 0x2a
export const LEASE = 0x30

const EMPTY = new Uint8Array(0)

/** An upper bound for the size of a record. */
export function maxRecordBytes({ key, value }: Change): number {
  return OVERHEAD_BYTES + key.length + value.length
}

/** Writes a record at `start` and returns the end offset. */
export function writeRecord(target: Uint8Array, start: number, change: Change): number {
  const { key, value, lease } = change
  let at = writeVarint(target, start + CHECKSUM_BYTES, change.sub)
  if (key.length > 0) {
    target[at++] = KEY
    at = writeVarint(target, at, key.length)
    for (let i = 0; i < key.length; i++) target[at++] = key.charCodeAt(i)
  }
  if (change.tombstone) return at
  target[at++] = CREATE_REVISION
  at = writeVarint(target, at, change.createRevision)
  target[at++] = MOD_REVISION
  at = writeVarint(target, at, change.main)
  target[at++] = VERSION
  at = writeVarint(target, at, change.version)
  if (value.length > 0) {
    target[at++] = VALUE
    at = writeVarint(target, at, value.length)
    target.set(value, at)
    at += value.length
  }
  if (lease === 0n) return at
  target[at++] = LEASE
  return writeVarint64(target, at, lease)
}

/** Writes the checksum of a record. */
export function sealRecord(record: Uint8Array): void {
  const checksum = crc32(view(record, CHECKSUM_BYTES))
  for (let at = 0; at < CHECKSUM_BYTES; at++) record[at] = checksum >>> (8 * at)
}

/** Verifies a record's checksum. */
export function isIntact(record: Uint8Array): boolean {
  if (record.length <= CHECKSUM_BYTES) return false
  const checksum = crc32(view(record, CHECKSUM_BYTES))
  for (let at = 0; at < CHECKSUM_BYTES; at++)
    if (record[at] !== ((checksum >>> (8 * at)) & 0xff)) return false
  return true
}

/** All functions can share one reader, because decoding is synchronous. */
const reader = new VarintReader()

/** Decodes the key-value pair from a put record. */
export function readPair(record: Uint8Array): KeyValue {
  const key = readKey(record)
  reader.at += 1
  const createRevision = reader.next()
  reader.at += 1
  const modRevision = reader.next()
  reader.at += 1
  const version = reader.next()
  let value: Uint8Array = EMPTY
  if (record[reader.at] === VALUE) {
    reader.at += 1
    const length = reader.next()
    value = view(record, reader.at, length)
    reader.at += length
  }
  const isLast = reader.at === record.length
  reader.at += 1
  return { key, value, createRevision, modRevision, version, lease: isLast ? 0n : reader.next64() }
}

/**
 * Decodes a put or delete record into a key-value pair. A delete record contains only the key, so
 * the caller passes its revision as `main`.
 */
export function pairOfChange(record: Uint8Array, main: number): KeyValue {
  if (!isDeletion(record)) return readPair(record)
  return {
    key: readKey(record),
    value: EMPTY,
    createRevision: 0,
    modRevision: main,
    version: 0,
    lease: 0n,
  }
}

/** Whether the record is a tombstone, which contains only a key. */
export function isDeletion(record: Uint8Array): boolean {
  readSub(record)
  if (record[reader.at] !== KEY) return reader.at === record.length
  reader.at += 1
  return reader.next() + reader.at === record.length
}

/** Returns the record's key without copying it. */
export function readKey(record: Uint8Array): Uint8Array {
  readSub(record)
  if (record[reader.at] !== KEY) return EMPTY
  reader.at += 1
  const length = reader.next()
  const key = view(record, reader.at, length)
  reader.at += length
  return key
}

/** Reads the record's sub-revision. */
export function readSub(record: Uint8Array): number {
  reader.bytes = record
  reader.at = CHECKSUM_BYTES
  return reader.next()
}

/** Returns the encoded `mvccpb.KeyValue`, which contains only the key for a delete. */
export function encodedPair(record: Uint8Array): Uint8Array {
  return view(record, pairOffset(record))
}

/**
 * Returns the offset of the key-value pair within a record. This is usually 5: four bytes for the
 * checksum and one for the sub-revision.
 */
export function pairOffset(record: Uint8Array): number {
  return skipVarint(record, CHECKSUM_BYTES)
}

/** Like `subarray`, but three times faster because it skips the `Symbol.species` lookup. */
export function view(
  bytes: Uint8Array,
  at: number,
  length: number = bytes.length - at,
): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset + at, length)
}
