import { setImmediate } from 'node:timers/promises'
import { collectGarbage } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { SendQueue } from '../src/stream/send-queue.ts'

test('a lazily encoded message releases chunks after sending them', async () => {
  const chunks: WeakRef<Uint8Array>[] = []
  const next = (): IteratorResult<Uint8Array> => {
    const value = new Uint8Array(1_000)
    chunks.push(new WeakRef(value))
    return { value }
  }
  const queue = new SendQueue()
  queue.push({ byteLength: 100_000, pieces: () => ({ next }) }, undefined)
  // The frame size is chosen so that frame and chunk boundaries never align.
  while (chunks.length < 90) {
    await queue.prepare(300)
    queue.take(300, { byte() {}, uint32() {}, bytes() {} })
  }
  await setImmediate()
  collectGarbage()
  expect(chunks.filter((chunk) => chunk.deref() !== undefined).length).toBeLessThan(5)
  expect(queue.bytes).toBeGreaterThan(0)
})
