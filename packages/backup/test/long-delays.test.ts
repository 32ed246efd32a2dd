import { expect, test } from 'vitest'
import { sleep, within } from '../src/base/tasks.ts'

const MONTH_MS = 30 * 86_400_000
const { signal } = new AbortController()

test('a sleep of a month does not end immediately', async () => {
  expect(await within(20, signal, (timeout) => sleep(MONTH_MS, timeout))).toBe(false)
})

test('a timeout of a month does not expire immediately', async () => {
  expect(await within(MONTH_MS, signal, (timeout) => sleep(20, timeout))).toBe(true)
})
