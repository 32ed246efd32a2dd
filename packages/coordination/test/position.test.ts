import { expect, test } from 'vitest'
import { formatPosition, parsePosition, type Position } from '../src/position.ts'
import { fingerprint } from '../src/ticks.ts'

/**
 * The pattern that version 0.2.0 uses to parse a schedule's stored progress. That version fails if
 * the value does not match.
 */
const RELEASED = /^(\S+) (pending|passed) \d+$/

test.each<[Position, string]>([
  [{ tick: 5, attempts: 0, timetable: 0 }, 'passed'],
  [{ tick: 5, attempts: 12, timetable: 2 ** 32 - 1 }, 'pending'],
  [{ tick: 5, attempts: 0, timetable: null }, 'passed'],
])('stores the progress %j in a format that version 0.2.0 can read', (position, state) => {
  const text = formatPosition(position, 17)
  expect(parsePosition(text)).toEqual(position)
  expect(RELEASED.exec(text)?.slice(1)).toEqual(['1970-01-01T00:00:00.005Z', state])
})

test('defaults the attempt count to 1 for a pending run stored by version 0.2.0', () => {
  expect(parsePosition(`1970-01-01T00:00:00.005Z pending ${Number.MAX_SAFE_INTEGER}`)).toEqual({
    tick: 5,
    attempts: 1,
    timetable: null,
  })
})

test('parses the attempt count and schedule hash written by version 0.3.0', () => {
  expect(parsePosition('1970-01-01T00:00:00.005Z pending 0148394567700001217')).toEqual({
    tick: 5,
    attempts: 12,
    timetable: fingerprint({ cron: '0 9 * * *', timeZone: 'Europe/Berlin' }),
  })
})
