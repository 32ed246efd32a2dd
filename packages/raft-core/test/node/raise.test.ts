import { expect, onTestFinished, test, vi } from 'vitest'
import { counterAt, raiseTo, untilClockPasses } from '../../src/node/offline/raise.ts'
import { systemEnvironment } from '../../src/platform/environment.ts'

test("a restored counter takes the clock's value only if that is higher than the backup's", () => {
  expect(raiseTo(501, 500, undefined)).toBe(501)
  for (const byClock of [499, 500]) expect(raiseTo(byClock, 500, undefined)).toBeGreaterThan(500)
})

test.each([
  { leadMs: 1_000, custom: undefined, waits: true },
  { leadMs: 0, custom: undefined, waits: false },
  { leadMs: 1_001, custom: undefined, waits: false },
  { leadMs: 500, custom: systemEnvironment(), waits: false },
])('a restore waits only for a system clock that is up to a second behind: %o', async (row) => {
  vi.useFakeTimers({ now: new Date('2030-01-01') })
  onTestFinished(() => void vi.useRealTimers())
  const startMs = Date.now()
  const ended = untilClockPasses(counterAt(startMs + row.leadMs), row.custom).then(Date.now)
  await vi.advanceTimersByTimeAsync(2_000)
  const waitedMs = (await ended) - startMs
  expect([waitedMs > row.leadMs, waitedMs === 0]).toEqual([row.waits, !row.waits])
})
