import { afterEach, expect, test, vi } from 'vitest'
import { formatTime, parseTime } from '../../../src/tools/backup/time.ts'

afterEach(() => void vi.unstubAllEnvs())

test.for([
  ['Europe/Berlin', '2026-12-24 17:59', '2026-12-24T16:59Z'],
  ['Europe/Berlin', '2026-07-01T7:05:09,5', '2026-07-01T05:05:09.500Z'],
  ['Europe/Berlin', '2026-03-29 03:00', '2026-03-29T01:00Z'],
  ['Europe/Berlin', '2026-10-25 02:30 +01:00', '2026-10-25T01:30Z'],
  ['Europe/Berlin', ' 2026-12-24 17:59:00 UTC ', '2026-12-24T17:59Z'],
  ['America/St_Johns', '2026-12-24 17:59', '2026-12-24T21:29Z'],
  ['America/St_Johns', '2026-12-24T17:59:00.123456789+0530', '2026-12-24T12:29:00.123Z'],
] as const)('in time zone %s, the timestamp "%s" is parsed as %s', ([zone, text, instant]) => {
  vi.stubEnv('TZ', zone)
  expect(parseTime(text)).toEqual(new Date(instant))
  expect(parseTime(formatTime(new Date(instant)))).toEqual(new Date(instant))
})

test.for([
  ['Europe/Berlin', '2026-03-29 02:30', /did not exist/],
  [
    'Europe/Berlin',
    '2026-10-25 02:30',
    /'2026-10-25 02:30:00 \+02:00' or '2026-10-25 02:30:00 \+01:00'/,
  ],
  ['Australia/Lord_Howe', '2026-04-05 01:45', /occurred twice/],
  ['UTC', '2026-02-30 10:00', /must be a time like/],
  ['UTC', '2026-12-24', /must be a time like/],
  ['UTC', '01/02/2026 10:00', /must be a time like/],
  ['UTC', '2026-12-24 5:59 PM', /must be a time like/],
  ['UTC', '2026-12-24 17:59 +25', /invalid UTC offset/],
] as const)('in time zone %s, the timestamp %s is rejected', ([zone, text, message]) => {
  vi.stubEnv('TZ', zone)
  expect(() => parseTime(text)).toThrow(message)
})
