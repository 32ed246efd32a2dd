import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { systemEnvironment } from '../src/index.ts'
import { runAfter } from '../src/platform/environment.ts'

const YEAR_MS = 365 * 86_400_000

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test.each([1_000, 2 ** 31 - 1, 2 ** 31, YEAR_MS])(
  'an interval of %d ms repeats until it is cancelled',
  (intervalMs) => {
    let calls = 0
    const cancel = systemEnvironment().every(intervalMs, () => calls++)
    for (const [ms, expected] of [
      [10, 0],
      [intervalMs - 11, 0],
      [1, 1],
      [intervalMs, 2],
    ] as const) {
      vi.advanceTimersByTime(ms)
      expect(calls).toBe(expected)
    }
    cancel()
    expect(vi.getTimerCount()).toBe(0)
  },
)

test('a timer with an infinite interval never fires', () => {
  let calls = 0
  systemEnvironment().every(Infinity, () => calls++)
  for (let step = 0; step < 100; step++) vi.advanceTimersToNextTimer()
  expect(calls).toBe(0)
})

test.each([
  ['the system environment', systemEnvironment()],
  ['an environment without `after`', { every: systemEnvironment().every }],
])('a one-shot timer fires once, unless it is cancelled, in %s', (_, environment) => {
  const calls: string[] = []
  runAfter(environment, 2 ** 32, () => calls.push('kept'))
  runAfter(environment, 10, () => calls.push('cancelled'))()
  vi.advanceTimersByTime(2 ** 32 - 1)
  expect(calls).toEqual([])
  vi.advanceTimersByTime(2 ** 34)
  expect(calls).toEqual(['kept'])
})

test('replacing `every` in the system environment also replaces its one-shot timer', () => {
  const every = vi.fn(() => () => {})
  runAfter({ ...systemEnvironment(), every }, 10, () => {})
  expect(every).toHaveBeenCalledWith(10, expect.any(Function))
})
