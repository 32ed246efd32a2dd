import { expect, test } from 'vitest'
import { sleepOrThrow, systemClock as clock, within } from '../src/base/clock.ts'

const MONTH_MS = 30 * 86_400_000
const { signal } = new AbortController()

test('a one-month sleep does not resolve immediately', async () => {
  expect(await within(clock, 20, signal, (timeout) => sleepOrThrow(clock, MONTH_MS, timeout))).toBe(
    false,
  )
})

test('a one-month timeout does not expire immediately', async () => {
  expect(await within(clock, MONTH_MS, signal, (timeout) => sleepOrThrow(clock, 20, timeout))).toBe(
    true,
  )
})
