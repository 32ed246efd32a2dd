import { expect } from 'vitest'

/** Checks that delays grow, never shrink, and have reached a limit by the last quarter of the list. */
export function expectBoundedBackoff(delays: readonly number[]): void {
  expect(delays).toEqual(delays.toSorted((a, b) => a - b))
  expect(delays.at(-1)).toBeGreaterThan(2 * delays[0]!)
  expect(delays.at(-1)).toBe(delays[Math.floor(0.75 * (delays.length - 1))])
}
