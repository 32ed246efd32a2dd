/**
 * A specialized protobuf encoder for lists of `mvccpb.KeyValue`. A response can contain millions of
 * key-value pairs, and the generic codec would allocate an object for each one.
 */
import type { KeyValue, Pairs, WatchEvent } from '@coracle/kv-state-machine'

/**
 * Returns the encoded size of a key-value pair in a repeated field, including the tag and length
 * prefix.
 */
export function elementBytes(pair: KeyValue, tag: number): number {
  const bytes = pairBytes(pair)
  return varintBytes(tag) + varintBytes(bytes) + bytes
}

/** The encoded size of a single pair. */
export function pairBytes({
  key,
  value,
  createRevision,
  modRevision,
  version,
  lease,
}: KeyValue): number {
  return (
    blobBytes(key) +
    numberBytes(createRevision) +
    numberBytes(modRevision) +
    numberBytes(version) +
    blobBytes(value) +
    (lease === 0n ? 0 : 1 + leaseBytes(lease))
  )
}

export function encodePair(pair: KeyValue): Uint8Array {
  // allocUnsafe is safe here, because every byte is overwritten.
  const bytes = Buffer.allocUnsafe(pairBytes(pair))
  new PairWriter(bytes).pair(pair)
  return bytes
}

/** Protobuf tags for `WatchResponse.events` and the `Event` fields. */
const EVENTS = 0x5a
const TYPE = 0x08
const KV = 0x12
const PREV_KV = 0x1a

/** Encodes a `WatchResponse` containing only the `events` field. */
export function encodeEvents(events: readonly WatchEvent[]): Uint8Array {
  const sizes = events.map(eventBytes)
  const bytes = Buffer.allocUnsafe(
    sizes.reduce((sum, size) => sum + 1 + varintBytes(size) + size, 0),
  )
  const writer = new PairWriter(bytes)
  for (const [at, { type, kv, prevKv }] of events.entries()) {
    writer.number(EVENTS, sizes[at] as number)
    writer.number(TYPE, Number(type === 'delete'))
    writer.element(KV, kv)
    if (prevKv !== null) writer.element(PREV_KV, prevKv)
  }
  return bytes
}

function eventBytes({ type, kv, prevKv }: WatchEvent): number {
  return (
    numberBytes(Number(type === 'delete')) +
    elementBytes(kv, KV) +
    (prevKv === null ? 0 : elementBytes(prevKv, PREV_KV))
  )
}

/** Small pairs are batched into chunks of this size. Each large value is a separate chunk. */
const PIECE_BYTES = 32 * 1024
const LARGE_VALUE_BYTES = 4 * 1024

/** Encodes a repeated field in chunks of about 32 KiB. */
export function* elementPieces(pairs: Pairs, tag: number): Generator<Uint8Array> {
  let writer = new PairWriter(PIECE_BYTES)
  for (const pair of pairs) {
    const { key, value } = pair
    const isLarge = value.length > LARGE_VALUE_BYTES
    const size = key.length + (isLarge ? 0 : value.length) + OVERHEAD_BYTES
    if (writer.at > 0 && writer.at + size > PIECE_BYTES) {
      yield writer.written
      writer = new PairWriter(Math.max(PIECE_BYTES, size))
    } else if (size > PIECE_BYTES) writer = new PairWriter(size)
    writer.varint(tag)
    writer.varint(pairBytes(pair))
    writer.start(pair)
    if (isLarge) {
      writer.varint(0x2a)
      writer.varint(value.length)
      yield writer.written
      yield value
      writer = new PairWriter(PIECE_BYTES)
    } else writer.blob(0x2a, value)
    writer.end(pair)
  }
  if (writer.at > 0) yield writer.written
}

/** Maximum encoding overhead per key-value pair. */
const OVERHEAD_BYTES = 80

class PairWriter {
  at = 0
  readonly #bytes: Uint8Array

  constructor(target: number | Uint8Array) {
    this.#bytes = typeof target === 'number' ? new Uint8Array(target) : target
  }

  get written(): Uint8Array {
    return this.#bytes.subarray(0, this.at)
  }

  element(tag: number, pair: KeyValue): void {
    this.varint(tag)
    this.varint(pairBytes(pair))
    this.pair(pair)
  }

  pair(pair: KeyValue): void {
    this.start(pair)
    this.blob(0x2a, pair.value)
    this.end(pair)
  }

  /** Writes the fields that precede the value. */
  start({ key, createRevision, modRevision, version }: KeyValue): void {
    this.blob(0x0a, key)
    this.number(0x10, createRevision)
    this.number(0x18, modRevision)
    this.number(0x20, version)
  }

  /** Writes the lease field, which follows the value. */
  end({ lease }: KeyValue): void {
    if (lease !== 0n) this.lease(0x30, lease)
  }

  varint(value: number): void {
    let rest = value
    for (; rest > 0x7f; rest = Math.floor(rest / 128)) this.#bytes[this.at++] = (rest % 128) | 0x80
    this.#bytes[this.at++] = rest
  }

  blob(tag: number, bytes: Uint8Array): void {
    if (bytes.length === 0) return
    this.varint(tag)
    this.varint(bytes.length)
    this.#bytes.set(bytes, this.at)
    this.at += bytes.length
  }

  number(tag: number, value: number): void {
    if (value === 0) return
    this.varint(tag)
    this.varint(value)
  }

  lease(tag: number, lease: bigint): void {
    this.varint(tag)
    let rest = BigInt.asUintN(64, lease)
    for (; rest > 0x7fn; rest >>= 7n) this.#bytes[this.at++] = Number(rest & 0x7fn) | 0x80
    this.#bytes[this.at++] = Number(rest)
  }
}

function blobBytes({ length }: Uint8Array): number {
  return length === 0 ? 0 : 1 + varintBytes(length) + length
}

function numberBytes(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value)
}

/** Encodes numbers as consecutive varints. */
export function varints(...values: readonly number[]): Uint8Array {
  const writer = new PairWriter(10 * values.length)
  for (const value of values) writer.varint(value)
  return writer.written
}

function varintBytes(value: number): number {
  let bytes = 1
  for (let rest = value; rest > 0x7f; rest = Math.floor(rest / 128)) bytes += 1
  return bytes
}

function leaseBytes(lease: bigint): number {
  let bytes = 1
  for (let rest = BigInt.asUintN(64, lease); rest > 0x7fn; rest >>= 7n) bytes += 1
  return bytes
}
