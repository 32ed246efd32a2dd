import { beforeEach, expect, test, vi } from 'vitest'
import { retryWhileBusy } from '../src/storage/busy-file.ts'

beforeEach(() => {
  vi.useFakeTimers()
  return () => vi.useRealTimers()
})

test.each([
  ['win32', 'EPERM', 10_000],
  ['win32', 'EACCES', 10_000],
  ['win32', 'EBUSY', 10_000],
  ['win32', 'ENOTEMPTY', 10_000],
  ['win32', 'ENOENT', 0],
  ['linux', 'EPERM', 0],
])('on %s, a change that fails with %s is retried for %i ms', async (platform, code, ms) => {
  using _ = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform as never)
  const error = Object.assign(new Error(code), { code })
  const startedMs = Date.now()
  const outcome = retryWhileBusy(() => Promise.reject(error)).catch((cause: unknown) => cause)
  await vi.runAllTimersAsync()
  expect(await outcome).toBe(error)
  expect(Date.now() - startedMs).toBe(ms)
})
