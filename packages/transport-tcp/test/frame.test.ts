import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  FRAME_HEADER_BYTES,
  FrameParser,
  MAGIC,
  ProtocolError,
  encodeFrame,
  encodeFrameHead,
} from '../src/frame.ts'

const payloads = fc.array(fc.uint8Array({ maxLength: 3_000 }), { maxLength: 12 })

function framed(payload: Uint8Array): Uint8Array {
  const frame = new Uint8Array(FRAME_HEADER_BYTES + payload.length)
  frame.set(payload, FRAME_HEADER_BYTES)
  return encodeFrame(frame)
}

function streamOf(payloadsToSend: readonly Uint8Array[]): Uint8Array {
  return new Uint8Array(Buffer.concat([MAGIC, ...payloadsToSend.map(framed)]))
}

test('a chunk can be overwritten once it is parsed, unless the parser says that it is shared', () => {
  const property = fc.property(payloads, fc.integer({ min: 1, max: 5_000 }), (sent, chunkBytes) => {
    const stream = streamOf(sent)
    const parser = new FrameParser(1 << 20)
    const found: Uint8Array[] = []
    for (let at = 0; at < stream.length; at += chunkBytes) {
      const chunk = stream.slice(at, at + chunkBytes)
      parser.push(chunk, (payload) => found.push(payload) > 0)
      if (!parser.hasSharedChunk) chunk.fill(0xaa)
    }
    expect(found.map((payload) => Buffer.from(payload).toString('hex'))).toEqual(
      sent.map((payload) => Buffer.from(payload).toString('hex')),
    )
  })
  fc.assert(property, { seed: 1 })
})

/** Feeds the stream to a parser, split at the given offsets. */
function parse(stream: Uint8Array, cuts: readonly number[], maxFrameBytes = 1 << 20): Uint8Array[] {
  const parser = new FrameParser(maxFrameBytes)
  const found: Uint8Array[] = []
  let from = 0
  for (const to of [...cuts.toSorted((a, b) => a - b), stream.length]) {
    const at = Math.min(to, stream.length)
    // Give each chunk its own buffer, as a socket does, to detect views retained by the parser.
    parser.push(stream.slice(from, at), (payload) => found.push(payload) > 0)
    from = at
  }
  return found
}

describe('the parser', () => {
  test('returns the same frames for any chunk boundaries', () => {
    fc.assert(
      fc.property(payloads, fc.array(fc.nat(40_000), { maxLength: 40 }), (sent, cuts) => {
        expect(parse(streamOf(sent), cuts)).toEqual(sent)
      }),
      { numRuns: 300 },
    )
  })

  test('parses input delivered one byte at a time', () => {
    const sent = [new Uint8Array([1]), new Uint8Array(0), new Uint8Array(300).fill(7)]
    const stream = streamOf(sent)
    expect(parse(stream, [...stream.keys()])).toEqual(sent)
  })

  test('copies a frame smaller than half of its chunk, to avoid retaining the chunk', () => {
    const small = new Uint8Array(20).fill(1)
    const found = parse(streamOf([small, new Uint8Array(5_000)]), [])
    expect(found[0]?.buffer.byteLength).toBe(small.length)
  })

  test('does not copy a frame that fills most of its chunk', () => {
    const chunk = framed(new Uint8Array(5_000).fill(1))
    const parser = new FrameParser(1 << 20)
    parser.push(MAGIC, () => true)
    parser.push(chunk, (payload) => {
      expect(payload.buffer).toBe(chunk.buffer)
      return true
    })
    expect.assertions(1)
  })

  test('rejects a frame that is too large as soon as its header is read', () => {
    const header = framed(new Uint8Array(1_001)).subarray(0, FRAME_HEADER_BYTES)
    const stream = new Uint8Array([...MAGIC, ...header])
    expect(() => parse(stream, [], 1_000)).toThrow(ProtocolError)
    expect(() => parse(stream, [...stream.keys()], 1_000)).toThrow(ProtocolError)
    expect(parse(streamOf([new Uint8Array(1_000)]), [], 1_000)).toHaveLength(1)
  })

  test('rejects a frame with any flipped bit', () => {
    const sent = new Uint8Array(40).map((_, at) => at)
    const stream = streamOf([sent])
    fc.assert(
      fc.property(fc.nat(39), fc.nat(7), fc.nat(60), (at, bit, cut) => {
        const place = MAGIC.length + FRAME_HEADER_BYTES + at
        const altered = stream.with(place, (stream[place] ?? 0) ^ (1 << bit))
        expect(() => parse(altered, [cut])).toThrow('checksum')
      }),
    )
  })

  test('stops in the middle of a chunk when onPayload returns false', () => {
    const parser = new FrameParser(100)
    const found: Uint8Array[] = []
    const three = [1, 2, 3].map((byte) => new Uint8Array([byte]))
    parser.push(streamOf(three), (payload) => found.push(payload) < 2)
    expect(found).toEqual(three.slice(0, 2))
  })

  test('throws only a ProtocolError, for any input', () => {
    const chunks = fc.array(fc.uint8Array({ maxLength: 200 }), { maxLength: 10 })
    fc.assert(
      fc.property(fc.boolean(), chunks, (greeted, pieces) => {
        const parser = new FrameParser(1_000)
        try {
          if (greeted) parser.push(MAGIC, () => true)
          for (const piece of pieces) parser.push(piece, () => true)
        } catch (error) {
          expect(error).toBeInstanceOf(ProtocolError)
        }
      }),
      { numRuns: 2_000 },
    )
  })
})

test('encoding a frame in two parts produces the same bytes as encoding it in one', () => {
  fc.assert(
    fc.property(fc.nat(255), fc.uint8Array(), (kind, rest) => {
      const whole = framed(new Uint8Array([kind, ...rest]))
      expect(new Uint8Array([...encodeFrameHead(kind, rest), ...rest])).toEqual(whole)
    }),
  )
})
