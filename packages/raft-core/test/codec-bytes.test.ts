import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { Reader, Writer } from '../src/codec/bytes.ts'
import { CodecError, crc32 } from '../src/codec/index.ts'
import { codePoint } from './support/code-point.ts'

const u64 = fc.maxSafeNat()
const u32 = fc.nat({ max: 0xff_ff_ff_ff })
const text = fc.string({ unit: codePoint, maxLength: 60 })
const blob = fc.uint8Array({ maxLength: 100 })

describe('bytes', () => {
  test('every value round-trips with no trailing bytes', () => {
    fc.assert(
      fc.property(fc.nat({ max: 255 }), u32, u64, text, blob, fc.boolean(), (a, b, c, d, e, f) => {
        const writer = new Writer(1)
        writer.u8(a)
        writer.u32(b)
        writer.u64(c)
        writer.string(d)
        writer.bytes(e)
        writer.boolean(f)
        writer.raw(e)
        const reader = new Reader(writer.finish())
        expect(reader.u8()).toBe(a)
        expect(reader.u32()).toBe(b)
        expect(reader.u64()).toBe(c)
        expect(reader.string()).toBe(d)
        expect(reader.bytes()).toEqual(e)
        expect(reader.boolean()).toBe(f)
        expect(reader.raw(e.length)).toEqual(e)
        reader.end()
      }),
    )
  })

  test.each([0, 1, 2 ** 32 - 1, 2 ** 32, 2 ** 32 + 1, Number.MAX_SAFE_INTEGER])(
    'encodes the integer %d as eight little-endian bytes',
    (value) => {
      const writer = new Writer()
      writer.u64(value)
      const bytes = writer.finish()
      expect(new DataView(bytes.buffer).getBigUint64(0, true)).toBe(BigInt(value))
      expect(new Reader(bytes).u64()).toBe(value)
    },
  )

  test('Reader does not read beyond the end of a subarray', () => {
    class Buffer extends Uint8Array {}
    const whole = new Buffer([9, 3, 0, 0, 0, 7, 8, 9, 9])
    const reader = new Reader(whole.subarray(1, 8))
    const bytes = reader.bytes()
    expect(bytes).toEqual(new Uint8Array([7, 8, 9]))
    expect(Object.getPrototypeOf(bytes)).toBe(Uint8Array.prototype)
    expect(() => reader.u8()).toThrow(CodecError)
  })

  test.each<[string, number[], (reader: Reader) => unknown]>([
    ['a byte from empty input', [], (reader) => reader.u8()],
    ['a truncated integer', [1, 2, 3], (reader) => reader.u32()],
    ['an integer beyond 2^53 - 1', [0, 0, 0, 0, 0, 0, 32, 0], (reader) => reader.u64()],
    ['an invalid boolean', [2], (reader) => reader.boolean()],
    ['a length beyond the end of the input', [3, 0, 0, 0, 1, 2], (reader) => reader.bytes()],
    ['a count that cannot fit', [3, 0, 0, 0, 1, 2, 3, 4, 5], (reader) => reader.count(2)],
    ['text that is not UTF-8', [1, 0, 0, 0, 0xff], (reader) => reader.string()],
    ['trailing bytes', [1], (reader) => reader.end()],
  ])('reading %s throws a CodecError', (_, bytes, read) => {
    expect(() => read(new Reader(new Uint8Array(bytes)))).toThrow(CodecError)
  })

  test.each<[string, (writer: Writer) => void]>([
    ['a byte of 256', (writer) => writer.u8(256)],
    ['a negative integer', (writer) => writer.u32(-1)],
    ['an integer beyond 2^53 - 1', (writer) => writer.u64(2 ** 53)],
    ['a fraction', (writer) => writer.u64(0.5)],
    ['a lone surrogate', (writer) => writer.string('\ud800')],
    ['a patch at an unwritten offset', (writer) => writer.patchU32(0, 1)],
  ])('writing %s throws a RangeError', (_, write) => {
    expect(() => write(new Writer())).toThrow(RangeError)
  })

  test('writing a small field after a large field does not reallocate the buffer', () => {
    const writer = new Writer()
    writer.bytes(new Uint8Array(100_000))
    const { buffer } = writer.since(0)
    writer.string('key')
    expect(writer.finish().buffer).toBe(buffer)
  })

  test('patchU32 fills in a length placeholder', () => {
    const writer = new Writer(2)
    writer.u32(0)
    writer.string('é')
    writer.patchU32(0, writer.since(4).length)
    expect(writer.length).toBe(10)
    expect(writer.finish()).toEqual(new Uint8Array([6, 0, 0, 0, 2, 0, 0, 0, 0xc3, 0xa9]))
  })
})

/** Bitwise reference implementation of CRC-32. */
function crcByBits(bytes: Uint8Array): number {
  let crc = 0xff_ff_ff_ff
  for (const byte of bytes)
    for (let bit = 0; bit < 8; bit++) {
      const odd = ((crc ^ (byte >>> bit)) & 1) === 1
      crc = odd ? (crc >>> 1) ^ 0xed_b8_83_20 : crc >>> 1
    }
  return ~crc >>> 0
}

test.each(['a', 'é', '€', '😀'])('a short string that ends with %s can have 255 bytes', (last) => {
  const longest = 'a'.repeat(255 - new TextEncoder().encode(last).length) + last
  const writer = new Writer()
  writer.shortString(longest)
  expect(new Reader(writer.finish()).shortString()).toBe(longest)
  for (const tooLong of [`a${longest}`, longest + last, longest.repeat(2)])
    expect(() => new Writer().shortString(tooLong)).toThrow(RangeError)
})

describe('crc32', () => {
  test('returns the standard CRC-32 check value', () => {
    expect(crc32(new TextEncoder().encode('123456789'))).toBe(0xcb_f4_39_26)
    expect(crc32(new Uint8Array())).toBe(0)
  })

  test('an empty chunk does not change the checksum', () => {
    expect(crc32(new Uint8Array(new ArrayBuffer(0)), 5)).toBe(5)
  })

  test('matches the reference implementation, in one call or incrementally', () => {
    fc.assert(
      fc.property(blob, blob, (a, b) => {
        const whole = crcByBits(new Uint8Array([...a, ...b]))
        expect(crc32(new Uint8Array([...a, ...b]))).toBe(whole)
        expect(crc32(b, crc32(a))).toBe(whole)
      }),
    )
  })
})
