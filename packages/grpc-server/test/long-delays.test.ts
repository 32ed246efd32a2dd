import { expect, test } from 'vitest'
import { resolveLimits } from '../src/options.ts'

test('a long handshake timeout is limited to the range of a timer', () => {
  const limits = resolveLimits({ handshakeTimeoutMs: Number.MAX_SAFE_INTEGER })
  expect(limits.handshakeTimeoutMs).toBe(2 ** 31 - 1)
})
