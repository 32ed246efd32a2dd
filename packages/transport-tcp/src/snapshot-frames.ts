/**
 * Snapshot transfer frames. After the install-snapshot message:
 *
 * 1. The receiver reports how much of the snapshot it already has.
 * 2. The sender sends its start offset, the chunks and an end frame.
 * 3. The receiver sends the result. It may also do so at any earlier point.
 */
import type { HeldSnapshot } from '@coracle/raft-core'
import { Reader, readHeldSnapshot, writeHeldSnapshot, Writer } from '@coracle/raft-core/internal'
import { FRAME_HEADER_BYTES, ProtocolError, encodeFrame } from './frame.ts'

/** Sender frame types, stored in the first payload byte. */
export const CHUNK = 1
const END = 2
const START = 3

/** Receiver frame types, stored in the first payload byte. */
const REFUSED = 0
const KEPT = 1
const HELD = 2

/** Larger chunks are split, to limit buffering on a slow receiver. */
export const MAX_CHUNK_BYTES: number = 256 << 10

const MAX_REASON_LENGTH = 1_000

export type SnapshotFrame =
  | { readonly kind: 'chunk'; readonly bytes: Uint8Array }
  | { readonly kind: 'end'; readonly totalBytes: number }
  | { readonly kind: 'start'; readonly offset: number }

export type ReceiverFrame =
  | { readonly kind: 'held'; readonly held: HeldSnapshot }
  | { readonly kind: 'kept' }
  | { readonly kind: 'refused'; readonly why: string }

/** Decodes a sender frame. Throws a CodecError or ProtocolError on invalid input. */
export function decodeSnapshotFrame(payload: Uint8Array): SnapshotFrame {
  if (payload[0] === CHUNK) return { kind: 'chunk', bytes: payload.subarray(1) }
  const reader = new Reader(payload)
  const kind = reader.u8()
  if (kind !== END && kind !== START)
    throw new ProtocolError('unknown frame type in a snapshot transfer')
  const bytes = reader.u64()
  reader.end()
  return kind === END ? { kind: 'end', totalBytes: bytes } : { kind: 'start', offset: bytes }
}

export function encodeStart(offset: number): Uint8Array {
  return encodeNumber(START, offset)
}

export function encodeEnd(totalBytes: number): Uint8Array {
  return encodeNumber(END, totalBytes)
}

function encodeNumber(kind: number, value: number): Uint8Array {
  const writer = framed()
  writer.u8(kind)
  writer.u64(value)
  return encodeFrame(writer.finish())
}

export function encodeHeld(held: HeldSnapshot): Uint8Array {
  const writer = framed()
  writer.u8(HELD)
  writeHeldSnapshot(writer, held)
  return encodeFrame(writer.finish())
}

/** Encodes the transfer result: null for success, or an error message. */
export function encodeResult(answer: string | null): Uint8Array {
  const writer = framed()
  writer.u8(answer === null ? KEPT : REFUSED)
  writer.bytes(new TextEncoder().encode((answer ?? '').slice(0, MAX_REASON_LENGTH)))
  return encodeFrame(writer.finish())
}

/** Decodes a receiver frame. Throws a CodecError or ProtocolError on invalid input. */
export function decodeReceiverFrame(payload: Uint8Array): ReceiverFrame {
  const reader = new Reader(payload)
  const kind = reader.u8()
  const frame = readReceiverFrame(kind, reader)
  reader.end()
  return frame
}

function readReceiverFrame(kind: number, reader: Reader): ReceiverFrame {
  if (kind === HELD) return { kind: 'held', held: readHeldSnapshot(reader) }
  if (kind > HELD) throw new ProtocolError('unknown frame type from the receiver of a snapshot')
  const why = reader.string()
  return kind === KEPT ? { kind: 'kept' } : { kind: 'refused', why }
}

function framed(): Writer {
  const writer = new Writer()
  writer.raw(new Uint8Array(FRAME_HEADER_BYTES))
  return writer
}
