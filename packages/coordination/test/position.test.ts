import { expect, test } from 'vitest'
import { formatPosition, parsePosition, type Position } from '../src/position.ts'
import { fingerprint } from '../src/ticks.ts'

/** The cursor format that version 0.2.0 accepts. Any other format stops its scheduler. */
const RELEASED = /^(\S+) (pending|passed) \d+$/

test.each<[Position, string]>([
  [{ tick: 5, attempts: 0, timetable: 0 }, 'passed'],
  [{ tick: 5, attempts: 12, timetable: 2 ** 32 - 1 }, 'pending'],
  [{ tick: 5, attempts: 0, timetable: null }, 'passed'],
])('%j is read back, and version 0.2.0 reads it as %s', (position, state) => {
  const text = formatPosition(position, 17)
  expect(parsePosition(text)).toEqual(position)
  expect(RELEASED.exec(text)?.slice(1)).toEqual(['1970-01-01T00:00:00.005Z', state])
})

test('a run that version 0.2.0 has begun is the first attempt, whatever its token', () => {
  expect(parsePosition(`1970-01-01T00:00:00.005Z pending ${Number.MAX_SAFE_INTEGER}`)).toEqual({
    tick: 5,
    attempts: 1,
    timetable: null,
  })
})

test('a cursor of version 0.3.0 keeps its attempts, and belongs to the same timetable', () => {
  expect(parsePosition('1970-01-01T00:00:00.005Z pending 0148394567700001217')).toEqual({
    tick: 5,
    attempts: 12,
    timetable: fingerprint({ cron: '0 9 * * *', timeZone: 'Europe/Berlin' }),
  })
})
