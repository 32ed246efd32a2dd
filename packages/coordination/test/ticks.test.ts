import { expect, test } from 'vitest'
import {
  selectNextRun,
  fingerprint,
  type Missed,
  parseSchedule,
  type Timetable,
} from '../src/ticks.ts'

function following(timetable: Timetable, start: string, count: number): readonly string[] {
  const nextRunAfter = parseSchedule(timetable)
  let at = Date.parse(start)
  return Array.from({ length: count }, () =>
    new Date((at = nextRunAfter(at))).toISOString().slice(5, 16),
  )
}

test('evaluates cron expressions in UTC by default', () => {
  const cron = '0 9 * * *'
  expect(following({ cron }, '2025-01-01T01:00Z', 1)).toEqual(['01-01T09:00'])
  expect(following({ cron, timeZone: 'Asia/Tokyo' }, '2025-01-01T01:00Z', 1)).toEqual([
    '01-02T00:00',
  ])
})

test('runs a daily job exactly once on DST transition days', () => {
  const daily = { cron: '30 2 * * *', timeZone: 'Europe/Berlin' }
  const days = (start: string) => following(daily, start, 3).map((tick) => tick.slice(3, 5))
  expect(days('2025-03-29')).toEqual(['29', '30', '31'])
  expect(days('2025-10-25')).toEqual(['25', '26', '27'])
})

test.each([
  ['2025-03-29T20:00Z', ['03-30T01:00', '03-30T12:30', '03-31T00:30']],
  ['2025-10-25T20:00Z', ['10-26T00:30', '10-26T13:30', '10-27T01:30']],
  ['2025-10-26T01:10Z', ['10-26T13:30']],
])(
  'a twice-daily job is neither repeated nor skipped at the DST change near %s',
  (start, expected) => {
    const twice = { cron: '30 2,14 * * *', timeZone: 'Europe/Berlin' }
    expect(following(twice, start, expected.length)).toEqual(expected)
  },
)

test('the schedule hash changes only when the cron fields or time zone change', () => {
  const daily = fingerprint({ cron: '0 9 * * *' })
  expect(fingerprint({ cron: ' 0  9 * * *', timeZone: 'UTC' })).toBe(daily)
  expect(fingerprint({ cron: '0 8 * * *' })).not.toBe(daily)
  expect(fingerprint({ cron: '0 9 * * *', timeZone: 'Asia/Tokyo' })).not.toBe(daily)
})

test.each([
  ['Europe/Berlin', '2025-10-25T23:00Z'],
  ['Europe/Berlin', '2025-03-29T23:00Z'],
  ['America/New_York', '2025-11-02T04:00Z'],
  ['America/New_York', '2025-03-09T05:00Z'],
])(
  'the next run time is always in the future during a DST transition (%s, %s)',
  (timeZone, start) => {
    const nextRunAfter = parseSchedule({ cron: '*/20 * * * *', timeZone })
    for (let minutes = 0; minutes < 240; minutes += 7) {
      const at = Date.parse(start) + minutes * 60_000
      expect(nextRunAfter(at)).toBeGreaterThan(at)
    }
  },
)

test.each<[Missed, number, number]>([
  ['all', 55, 20],
  ['latest', 55, 50],
  ['latest', 50, 50],
  ['latest', 25, 20],
  ['latest', 1e12 + 5, 1e12],
  ['skip', 55, 60],
  ['skip', 15, 20],
  ['skip', 0, 20],
])(
  'selects the next run according to the catch-up policy (policy: %s, now: %d, expected: %d)',
  (missed, now, due) => {
    const everyTen = (after: number): number => after - (after % 10) + 10
    expect(selectNextRun(everyTen, { last: 10, now, missed })).toBe(due)
  },
)

test.each([
  [{ cron: 'often' }, 'invalid cron "often"'],
  [{ cron: '0 0 31 2 *' }, 'no date matches'],
  [{ cron: '@daily', timeZone: 'Mars/Olympus' }, 'Mars/Olympus'],
  [{}, 'cron must be a string'],
  [{ cron: '@daily', next: () => null }, 'next cannot be combined with cron'],
  [{ next: (after: Date) => after }, 'next must return null or a Date after'],
  [{ next: () => 5 }, 'next must return null or a Date after'],
])('rejects the invalid schedule %j', (timetable, message) => {
  expect(() => parseSchedule(timetable as Timetable)(0)).toThrow(message)
})
