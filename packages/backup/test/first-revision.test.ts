import { expect, test } from 'vitest'
import { systemClock } from '../src/base/clock.ts'
import { findExportedRevision, findLeastRevision } from '../src/restore/first-contents.ts'

const NOW_MS = Date.UTC(2026, 0, 1, 1)
const BY_CLOCK = (NOW_MS - Date.UTC(2025, 0, 1)) * 1_000
const clock = { ...systemClock, timeOfDay: () => NOW_MS }

test('a revision that came from the clock is not raised beyond it', () => {
  const recent = BY_CLOCK - 1_000_000
  expect(findLeastRevision(recent, recent + 1e9)).toBeLessThan(BY_CLOCK)
  expect(findExportedRevision(recent, clock)).toBe(BY_CLOCK)
})

test.each([7, BY_CLOCK + 7])('the export of revision %i is a billion higher', (highest) => {
  expect(findExportedRevision(highest, clock)).toBeGreaterThanOrEqual(highest + 1e9)
})
