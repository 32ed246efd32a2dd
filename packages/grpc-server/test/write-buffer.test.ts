import { PassThrough } from 'node:stream'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { Flag, FrameType } from '../src/http2/frames.ts'
import { WriteBuffer } from '../src/http2/write-buffer.ts'

const PING_ACK_BYTES = 17

/** Creates a write buffer and records the size of each socket write. */
function bufferOn(): { readonly buffer: WriteBuffer; readonly writes: readonly number[] } {
  const writes: number[] = []
  const socket = new PassThrough()
  vi.spyOn(socket, 'write').mockImplementation((chunk: Uint8Array) => {
    writes.push(chunk.length)
    return true
  })
  return { buffer: new WriteBuffer(socket), writes }
}

const endOfTurn = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve))

test('frames of a macrotask and of its microtasks share one write', async () => {
  const { buffer, writes } = bufferOn()
  await new Promise((done) =>
    setImmediate(() => {
      buffer.rstStream(1, 0)
      queueMicrotask(() => buffer.rstStream(3, 0))
      setImmediate(done)
    }),
  )
  expect(writes).toEqual([2 * 13])
})

describe('a PING ACK', () => {
  beforeEach(() => vi.useFakeTimers({ toFake: ['setTimeout'] }))
  afterEach(() => vi.useRealTimers())

  const acknowledge = (buffer: WriteBuffer): void =>
    buffer.delayed(() => buffer.frame(FrameType.PING, Flag.ACK, 0, new Uint8Array(8)))

  test('is coalesced with the next response', async () => {
    const { buffer, writes } = bufferOn()
    acknowledge(buffer)
    await endOfTurn()
    expect(writes).toEqual([])
    buffer.rstStream(1, 0)
    await endOfTurn()
    expect(writes).toEqual([PING_ACK_BYTES + 13])
    vi.runAllTimers()
    expect(writes).toHaveLength(1)
  })

  test('is flushed by a timer if no response follows', async () => {
    const { buffer, writes } = bufferOn()
    for (const count of [1, 2]) {
      acknowledge(buffer)
      await endOfTurn()
      expect(writes).toHaveLength(count - 1)
      vi.runAllTimers()
      expect(writes).toEqual(Array.from({ length: count }, () => PING_ACK_BYTES))
    }
  })
})
