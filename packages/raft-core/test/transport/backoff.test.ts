import { expect, test } from 'vitest'
import { Backoff } from '../../src/transport/backoff.ts'

const LIMITS = { minReconnectMs: 50, maxReconnectMs: 300 }

test('the delay doubles with every attempt, up to the maximum', () => {
  const backoff = new Backoff(LIMITS)
  expect([1, 2, 3, 4, 5].map(() => backoff.nextMs(1))).toEqual([50, 100, 200, 300, 300])
})

test('jitter varies the delay between 50% and 100% of the backoff', () => {
  expect(new Backoff(LIMITS).nextMs(0)).toBe(25)
  expect(new Backoff(LIMITS).nextMs(0.5)).toBe(37.5)
})

test('a successful attempt resets the backoff', () => {
  const backoff = new Backoff(LIMITS)
  for (let attempt = 0; attempt < 3; attempt++) backoff.nextMs(1)
  backoff.reset()
  expect(backoff.nextMs(1)).toBe(50)
})

test('the delay stays capped after any number of attempts', () => {
  const backoff = new Backoff(LIMITS)
  for (let attempt = 0; attempt < 2_000; attempt++) backoff.nextMs(1)
  expect(backoff.nextMs(1)).toBe(300)
})
