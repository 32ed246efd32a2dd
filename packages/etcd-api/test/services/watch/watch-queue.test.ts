import { expect, test, vi } from 'vitest'
import type { Encoded } from '../../../src/protocol/encoded.ts'
import { WatchQueue, type WatchQueueOptions } from '../../../src/services/watch/watch-queue.ts'

test('the small messages of a stalled client retain about as much memory as the limit', () => {
  const maxBytes = 1 << 20
  const queued: Encoded[] = []
  const pause = vi.fn<() => void>()
  const options = { maxBytes, counts: { pending: 0 }, pause }
  const call = { write: (message: Encoded) => queued.push(message) > 0, end() {} }
  const queue = new WatchQueue(call, options as unknown as WatchQueueOptions)
  for (let count = 0; count < 10_000 && pause.mock.calls.length === 0; count++)
    queue.send([new Uint8Array(8 << 10).subarray(0, 20)], 1)
  const retained = queued.flat().reduce((sum, { buffer }) => sum + buffer.byteLength, 0)
  expect(pause).toHaveBeenCalledOnce()
  expect(retained).toBeLessThan(1.5 * maxBytes)
})
