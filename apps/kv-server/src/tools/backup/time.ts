/** Parses and formats timestamps for the backup commands. */
import { UsageError } from '../../base/arguments/usage.ts'

const FORM =
  /^(\d{4}-\d\d-\d\d)(?:T| +)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)? *(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?$/i
const MINUTE_MS = 60_000
const DAY_MS = 86_400_000

/**
 * Parses a timestamp, defaulting to local time. Throws a UsageError if it is invalid or ambiguous.
 */
export function parseTime(text: string): Date {
  const [, day, hour = '', minute, second = '00', fraction = '', zone] =
    FORM.exec(text.trim()) ?? []
  const iso = `${day}T${hour.padStart(2, '0')}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}Z`
  // The wall-clock time, interpreted as UTC.
  const wall = Date.parse(iso)
  if (Number.isNaN(wall) || new Date(wall).toISOString() !== iso)
    throw new UsageError(
      `--at must be a time like '2026-12-24 17:59', '2026-12-24 17:59:30 +01:00' or 2026-12-24T16:59Z, not '${text}'`,
    )
  if (zone !== undefined) return new Date(wall - parseOffsetMs(zone))
  // Daylight saving transitions make some local times nonexistent or ambiguous.
  const offsets = new Set([wall - DAY_MS, wall + DAY_MS].map(findOffsetMs))
  const [first, other] = [...offsets]
    .map((offset) => wall - offset)
    .filter((time) => time + findOffsetMs(time) === wall)
    .map((time) => new Date(time))
  if (first === undefined)
    throw new UsageError(
      `--at '${text}' did not exist in this time zone, because of a daylight saving change`,
    )
  if (other === undefined) return first
  throw new UsageError(
    `--at '${text}' occurred twice in this time zone, because of a daylight saving change: choose '${formatTime(first)}' or '${formatTime(other)}'`,
  )
}

/** Formats a date as local time with its UTC offset. Round-trips through {@link parseTime}. */
export function formatTime(date: Date): string {
  const offset = findOffsetMs(date.getTime())
  const wall = new Date(date.getTime() + offset).toISOString().replace('T', ' ')
  const hoursAndMinutes = new Date(Math.abs(offset)).toISOString().slice(11, 16)
  return `${wall.replace(/(?:\.000)?Z$/, '')} ${offset < 0 ? '-' : '+'}${hoursAndMinutes}`
}

function findOffsetMs(time: number): number {
  return -new Date(time).getTimezoneOffset() * MINUTE_MS
}

function parseOffsetMs(zone: string): number {
  const [, sign = '+', hours = 0, minutes = 0] = /([+-])(\d\d):?(\d\d)?/.exec(zone) ?? []
  if (Number(hours) > 14 || Number(minutes) > 59)
    throw new UsageError(`--at has an invalid UTC offset: ${zone}`)
  return (sign === '-' ? -1 : 1) * (60 * Number(hours) + Number(minutes)) * MINUTE_MS
}
