import { expect, test } from 'vitest'
import { sleep, within } from '../src/base/tasks.ts'

const MONTH_MS = 30 * 86_400_000
const { signal } = new AbortController()

test('a one-month sleep does not resolve immediately', async () => {
  expect(await within(20, signal, (timeout) => sleep(MONTH_MS, timeout))).toBe(false)
})

test('a one-month timeout does not expire immediately', async () => {
  expect(await within(MONTH_MS, signal, (timeout) => sleep(20, timeout))).toBe(true)
})
