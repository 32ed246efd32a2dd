/** Computes a schedule's run times, in milliseconds since the epoch. */
import { crc32 } from 'node:zlib'
import { checkType } from '@coracle/etcd-client/internal'
import { Cron } from 'croner'

/** A job's schedule, defined by a cron expression or a custom function. */
export type Timetable =
  | {
      /**
       * A cron expression: five fields, six fields with leading seconds, or an alias such as
       * `@daily`.
       */
      readonly cron: string
      /**
       * An IANA time zone, such as `Europe/Berlin`. Defaults to `UTC`, regardless of the host's
       * time zone.
       */
      readonly timeZone?: string
      readonly next?: never
    }
  | {
      /** Returns the next run time following the given date, or null if there are no more runs. */
      readonly next: (after: Date) => Date | null
      readonly cron?: never
      readonly timeZone?: never
    }

/**
 * The catch-up policy for missed runs. A run is missed if there is no leader at its scheduled time,
 * if the previous run is still active, or if the leader was suspended or its clock jumped past it.
 */
export type Missed = 'skip' | 'latest' | 'all'

/** Returns the next run time following the given time, or Infinity if there are no more runs. */
export type NextRunAfter = (after: number) => number

/** A run that starts at most this late is on time, even if the next run is already due. */
const TIMER_TOLERANCE_MS = 1_000
/** With `skip`, the maximum delay of a run that the leader was waiting for. */
export const MAX_LATE_MS = 60_000

export function parseSchedule({ cron, timeZone, next }: Timetable): NextRunAfter {
  if (next === undefined) return parseSchedule({ next: parseCron(cron, timeZone) })
  if (cron !== undefined || timeZone !== undefined)
    throw new TypeError('next cannot be combined with cron or timeZone')
  checkType('next', next, 'function')
  return (after) => {
    const tick = next(new Date(after))
    if (tick === null) return Infinity
    if (typeof tick?.getTime === 'function' && tick.getTime() > after) return tick.getTime()
    const wanted = `null or a Date after ${new Date(after).toISOString()}`
    throw new RangeError(`next must return ${wanted}, not ${String(tick)}`)
  }
}

/**
 * Returns a 32-bit hash of the cron expression and time zone, used to detect schedule changes.
 * Changes to a custom `next` function are not detected.
 */
export function fingerprint({ cron = '', timeZone = 'UTC' }: Timetable): number {
  return crc32([...cron.trim().split(/\s+/), timeZone].join(' ').toLowerCase())
}

/** Returns the scheduled time of the next run, according to the catch-up policy. */
export function selectNextRun(
  nextRunAfter: NextRunAfter,
  { last, now, missed }: { readonly last: number; readonly now: number; readonly missed: Missed },
): number {
  const first = nextRunAfter(last)
  if (first > now || missed === 'all') return first
  if (missed === 'skip') return nextRunAfter(now)
  if (nextRunAfter(first) > now) return first
  // Find the most recent missed run. Use binary search, because millions of runs may have been
  // missed. Invariant: nextRunAfter(low) <= now < nextRunAfter(high).
  let [low, high] = [first, now]
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if (nextRunAfter(middle) <= now) low = middle
    else high = middle
  }
  return nextRunAfter(low)
}

/**
 * Whether the catch-up policy now excludes a run that was selected earlier, for example because the
 * process was suspended or the clock jumped forward.
 */
export function isMissed(
  tick: number,
  now: number,
  { nextRunAfter, missed }: { readonly nextRunAfter: NextRunAfter; readonly missed: Missed },
): boolean {
  if (missed === 'all' || now - tick <= TIMER_TOLERANCE_MS) return false
  return nextRunAfter(tick) <= now || (missed === 'skip' && now - tick > MAX_LATE_MS)
}

function parseCron(expression: string, timeZone = 'UTC'): (after: Date) => Date | null {
  checkType('cron', expression, 'string')
  // Validate the time zone up front. `Intl` throws a RangeError for an unknown zone, whereas the
  // cron library fails only when it computes a run time.
  const timezone = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone
  try {
    // Without `fixedTimeRule`, `30 2,14 * * *` would repeat or skip the 2:30 run at a DST
    // transition.
    const cron = new Cron(expression, { timezone, fixedTimeRule: 'no-wildcard' })
    if (cron.nextRun(new Date(0)) === null) throw new RangeError('no date matches it')
    return (after) => cron.nextRun(after)
  } catch (cause) {
    throw new RangeError(`invalid cron "${expression}": ${(cause as Error).message}`, { cause })
  }
}
