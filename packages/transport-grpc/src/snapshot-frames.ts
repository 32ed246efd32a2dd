/** Encodes and decodes the snapshot transfer frames that follow the install-snapshot message. */
import type { HeldSnapshot } from '@coracle/raft-core'
import { CodecError } from '@coracle/raft-core/codec'
import { Reader, readHeldSnapshot, writeHeldSnapshot, Writer } from '@coracle/raft-core/internal'
import { FRAME_HEADER_BYTES, encodeFrame, decodeFrame } from './frame.ts'

/** Sender frame types, stored in the first payload byte. */
const CHUNK = 1
const END = 2
const START = 3

/** The receiver's only frame type, which carries its resume state. */
const HELD = 1

/** Larger chunks are split, to limit buffering on a slow receiver. */
export const MAX_CHUNK_BYTES: number = 256 << 10

export type SnapshotFrame =
  | { readonly kind: 'chunk'; readonly bytes: Uint8Array }
  | { readonly kind: 'end'; readonly totalBytes: number }
  | { readonly kind: 'start'; readonly offset: number }

export function encodeChunk(bytes: Uint8Array): Uint8Array {
  const frame = new Uint8Array(FRAME_HEADER_BYTES + 1 + bytes.byteLength)
  frame[FRAME_HEADER_BYTES] = CHUNK
  frame.set(bytes, FRAME_HEADER_BYTES + 1)
  return encodeFrame(frame)
}

export function encodeStart(offset: number): Uint8Array {
  return encodeNumber(START, offset)
}

export function encodeEnd(totalBytes: number): Uint8Array {
  return encodeNumber(END, totalBytes)
}

function encodeNumber(kind: number, value: number): Uint8Array {
  const writer = new Writer(FRAME_HEADER_BYTES + 9)
  writer.raw(new Uint8Array(FRAME_HEADER_BYTES))
  writer.u8(kind)
  writer.u64(value)
  return encodeFrame(writer.finish())
}

export function encodeHeld(held: HeldSnapshot): Uint8Array {
  const writer = new Writer(FRAME_HEADER_BYTES + 13)
  writer.raw(new Uint8Array(FRAME_HEADER_BYTES))
  writer.u8(HELD)
  writeHeldSnapshot(writer, held)
  return encodeFrame(writer.finish())
}

/** Decodes the receiver's resume state. Throws a CodecError on invalid input. */
export function decodeHeld(frame: Uint8Array): HeldSnapshot {
  const reader = new Reader(decodeFrame(frame))
  if (reader.u8() !== HELD)
    throw new CodecError('unknown frame type from the receiver of a snapshot')
  const held = readHeldSnapshot(reader)
  reader.end()
  return held
}

/** Decodes a sender frame. Throws a CodecError on invalid input. */
export function decodeSnapshotFrame(frame: Uint8Array): SnapshotFrame {
  const payload = decodeFrame(frame)
  if (payload[0] === CHUNK) return { kind: 'chunk', bytes: payload.subarray(1) }
  const reader = new Reader(payload)
  const kind = reader.u8()
  if (kind !== END && kind !== START)
    throw new CodecError('unknown frame type in a snapshot transfer')
  const bytes = reader.u64()
  reader.end()
  return kind === END ? { kind: 'end', totalBytes: bytes } : { kind: 'start', offset: bytes }
}
