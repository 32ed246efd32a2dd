import { expect, test } from 'vitest'
import { formatProgress, parseProgress, type Progress } from '../src/progress.ts'
import { fingerprint } from '../src/ticks.ts'

/**
 * The pattern that version 0.2.0 uses to parse a schedule's stored progress. That version fails if
 * the value does not match.
 */
const RELEASED = /^(\S+) (pending|passed) \d+$/

test.each<[Progress, string]>([
  [{ tick: 5, attempts: 0, scheduleHash: 0 }, 'passed'],
  [{ tick: 5, attempts: 12, scheduleHash: 2 ** 32 - 1 }, 'pending'],
  [{ tick: 5, attempts: 3, shutdowns: 2, scheduleHash: 7 }, 'pending'],
  [{ tick: 5, attempts: 0, scheduleHash: null }, 'passed'],
])('stores the progress %j in a format that version 0.2.0 can read', (progress, state) => {
  const text = formatProgress(progress, 17)
  expect(parseProgress(text)).toEqual(progress)
  expect(RELEASED.exec(text)?.slice(1)).toEqual(['1970-01-01T00:00:00.005Z', state])
})

test('defaults the attempt count to 1 for a pending run stored by version 0.2.0', () => {
  expect(parseProgress(`1970-01-01T00:00:00.005Z pending ${Number.MAX_SAFE_INTEGER}`)).toEqual({
    tick: 5,
    attempts: 1,
    scheduleHash: null,
  })
})

test('parses the attempt count and schedule hash written by version 0.3.0', () => {
  expect(parseProgress('1970-01-01T00:00:00.005Z pending 0148394567700001217')).toEqual({
    tick: 5,
    attempts: 12,
    scheduleHash: fingerprint({ cron: '0 9 * * *', timeZone: 'Europe/Berlin' }),
  })
})

test('versions 0.3 to 0.8 see a pending run if its only attempt ended in a shutdown', () => {
  const text = formatProgress({ tick: 5, attempts: 1, shutdowns: 1, scheduleHash: 7 }, 17)
  const [, scheduleHash, attempts] = /^\S+ pending 0(\d{10})(\d{6})\d+$/.exec(text) ?? []
  expect([Number(scheduleHash), Number(attempts)]).toEqual([7, 1])
})
