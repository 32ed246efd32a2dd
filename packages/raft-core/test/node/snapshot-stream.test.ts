import { describe, expect, test } from 'vitest'
import {
  NOTHING_HELD,
  prefetchFirst,
  skipHeld,
  verified,
  watchFailure,
  withChecksum,
} from '../../src/node/snapshots/snapshot-stream.ts'
import { macrotask } from '../support/world.ts'

const DATA = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]

/** A stream that counts how often it is closed. */
function streamOf(bytes: readonly number[], chunkBytes: number) {
  let at = 0
  const stream = {
    closes: 0,
    async next(): Promise<IteratorResult<Uint8Array>> {
      if (at >= bytes.length) return { done: true, value: undefined }
      return { done: false, value: Uint8Array.from(bytes.slice(at, (at += chunkBytes))) }
    },
    async return(): Promise<IteratorResult<Uint8Array>> {
      stream.closes += 1
      return { done: true, value: undefined }
    },
    [Symbol.asyncIterator]: (): AsyncIterator<Uint8Array> => stream,
  }
  return stream
}

/** Also checks that no chunk is empty. */
async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<number[]> {
  const bytes: number[] = []
  for await (const chunk of chunks) {
    expect(chunk.length).toBeGreaterThan(0)
    bytes.push(...chunk)
  }
  return bytes
}

async function send(bytes: readonly number[]) {
  const counter = { ...NOTHING_HELD }
  return { sent: await bytesOf(withChecksum(streamOf(bytes, 3), counter)), counter }
}

describe('the checksum of a snapshot stream', () => {
  test('is the CRC-32 of the data, in little-endian order', async () => {
    const { sent } = await send([...new TextEncoder().encode('123456789')])
    expect(sent.slice(9)).toEqual([0x26, 0x39, 0xf4, 0xcb])
  })

  test.each([1, 3, 4, 5, 12, 14])('is verified in chunks of %i bytes', async (chunkBytes) => {
    const { sent, counter } = await send(DATA)
    const received = { ...NOTHING_HELD }
    expect(await bytesOf(verified(streamOf(sent, chunkBytes), received))).toEqual(DATA)
    expect(received).toEqual(counter)
  })

  test.each([0, 3, 13])('rejects a stream that ends after %i bytes', async (length) => {
    const { sent } = await send(DATA)
    const received = { ...NOTHING_HELD }
    const reading = bytesOf(verified(streamOf(sent.slice(0, length), 5), received))
    await expect(reading).rejects.toThrow('checksum mismatch')
    expect(received).toEqual(NOTHING_HELD)
  })
})

test('a large chunk is split', async () => {
  async function* source(): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(2 << 20)
  }
  const lengths: number[] = []
  for await (const { length } of withChecksum(source(), { ...NOTHING_HELD })) lengths.push(length)
  expect(Math.max(...lengths)).toBeLessThanOrEqual(1 << 20)
})

describe('a resumed transfer', () => {
  test.each([2, 4, 7, 10])('skips the %i bytes that the receiver has', async (count) => {
    const source = streamOf(DATA, 4)
    const rest = await skipHeld(source, (await send(DATA.slice(0, count))).counter)
    expect([await bytesOf(rest!), source.closes]).toEqual([DATA.slice(count), 1])
  })

  test('starts again, and closes its reader, if the receiver has other bytes', async () => {
    const source = streamOf(DATA, 4)
    expect([await skipHeld(source, (await send([1, 9])).counter), source.closes]).toEqual([null, 1])
  })

  test('starts again if the receiver has more bytes than the snapshot', async () => {
    expect(await skipHeld(streamOf(DATA, 4), (await send([...DATA, 11])).counter)).toBeNull()
  })
})

test.each([0, 1])('a watched stream closes its source once after %i reads', async (reads) => {
  const source = streamOf(DATA, 4)
  const stream = watchFailure(source, new AbortController().signal)
  if (reads > 0) await stream.chunks[Symbol.asyncIterator]().next()
  stream.close()
  stream.close()
  await macrotask()
  expect([source.closes, stream.hasFailed()]).toEqual([1, false])
})

test('a prefetched stream closes its source once, and needs no return method', async () => {
  const source = streamOf(DATA, 4)
  const stream = prefetchFirst(source)
  await stream.return?.()
  await stream.return?.()
  expect(source.closes).toBe(1)
  const plain = prefetchFirst({ [Symbol.asyncIterator]: () => ({ next: source.next }) })
  expect(await plain.return?.()).toEqual({ done: true, value: undefined })
})
