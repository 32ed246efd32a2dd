import { CodecError } from '@coracle/raft-core/codec'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { FRAME_HEADER_BYTES, encodeFrame, decodeFrame } from '../src/frame.ts'

const payload = fc.uint8Array({ maxLength: 400, size: 'max' })

function framed(bytes: Uint8Array): Uint8Array {
  const frame = new Uint8Array(FRAME_HEADER_BYTES + bytes.length)
  frame.set(bytes, FRAME_HEADER_BYTES)
  return encodeFrame(frame)
}

test('decodes a payload without copying it', () => {
  fc.assert(
    fc.property(payload, (bytes) => {
      const frame = framed(bytes)
      expect(decodeFrame(frame)).toEqual(bytes)
      expect(decodeFrame(frame).buffer).toBe(frame.buffer)
    }),
  )
})

test('decodes standard protobuf frames with an unpadded varint length', () => {
  expect(decodeFrame(new Uint8Array([0x0a, 0]))).toEqual(new Uint8Array(0))
  expect(decodeFrame(new Uint8Array([0x0a, 2, 7, 8]))).toEqual(new Uint8Array([7, 8]))
  const long = new Uint8Array(300).fill(5)
  expect(decodeFrame(new Uint8Array([0x0a, 0xac, 0x02, ...long]))).toEqual(long)
})

test('encodes the length of a frame larger than 2^28 bytes', () => {
  const frame = encodeFrame(new Uint8Array(FRAME_HEADER_BYTES + 2 ** 28 + 3))
  expect([...frame.subarray(1, FRAME_HEADER_BYTES)]).toEqual([0x83, 0x80, 0x80, 0x80, 0x01])
})

test('decoding throws only a CodecError, for any input', () => {
  fc.assert(
    fc.property(fc.boolean(), payload, (tagged, bytes) => {
      try {
        decodeFrame(tagged ? new Uint8Array([0x0a, ...bytes]) : bytes)
      } catch (error) {
        expect(error).toBeInstanceOf(CodecError)
      }
    }),
    { numRuns: 2_000 },
  )
})
