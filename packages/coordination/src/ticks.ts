/** Which tick of a schedule is next. Times are milliseconds since the epoch. */
import { crc32 } from 'node:zlib'
import { Cron } from 'croner'
import { checkType } from './options.ts'

/** When a job is due: a cron expression, or any function. */
export type Timetable =
  | {
      /** Five fields, six with seconds first, or a name such as `@daily`. */
      readonly cron: string
      /** An IANA name, such as `Europe/Berlin`. Default `UTC`, so that all machines agree. */
      readonly timeZone?: string
      readonly next?: never
    }
  | {
      /** The first tick later than `after`, or null if there is none. */
      readonly next: (after: Date) => Date | null
      readonly cron?: never
      readonly timeZone?: never
    }

/** Which of the ticks run that passed while nobody led, or while the job was still running. */
export type Missed = 'skip' | 'latest' | 'all'

/** The first tick later than `after`; Infinity if there is none. */
export type Ticks = (after: number) => number

export function ticksOf({ cron, timeZone, next }: Timetable): Ticks {
  if (next === undefined) return ticksOf({ next: parseCron(cron, timeZone) })
  if (cron !== undefined || timeZone !== undefined)
    throw new TypeError('next excludes cron and timeZone')
  checkType('next', next, 'function')
  return (after) => {
    const tick = next(new Date(after))
    if (tick === null) return Infinity
    if (typeof tick?.getTime === 'function' && tick.getTime() > after) return tick.getTime()
    const wanted = `null or a Date after ${new Date(after).toISOString()}`
    throw new RangeError(`next must return ${wanted}, not ${String(tick)}`)
  }
}

/** 32 bits that change with the expression or its zone. Functions cannot be told apart. */
export function fingerprint({ cron = '', timeZone = 'UTC' }: Timetable): number {
  return crc32([...cron.trim().split(/\s+/), timeZone].join(' ').toLowerCase())
}

/** The tick to run after `last`. */
export function dueTick(
  ticks: Ticks,
  { last, now, missed }: { readonly last: number; readonly now: number; readonly missed: Missed },
): number {
  const first = ticks(last)
  if (first > now || missed === 'all') return first
  if (missed === 'skip') return ticks(now)
  if (ticks(first) > now) return first
  // Bisection, since millions of ticks may have passed. Invariant: ticks(low) <= now < ticks(high).
  let [low, high] = [first, now]
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if (ticks(middle) <= now) low = middle
    else high = middle
  }
  return ticks(low)
}

function parseCron(expression: string, timeZone = 'UTC'): (after: Date) => Date | null {
  checkType('cron', expression, 'string')
  // Throws a RangeError for an unknown zone, which croner would notice only at the first tick.
  const timezone = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone
  try {
    // By default, `30 2,14 * * *` would run twice or not at all at 2:30 when the clocks change.
    const cron = new Cron(expression, { timezone, fixedTimeRule: 'no-wildcard' })
    if (cron.nextRun(new Date(0)) === null) throw new RangeError('no date matches it')
    return (after) => cron.nextRun(after)
  } catch (cause) {
    throw new RangeError(`invalid cron "${expression}": ${(cause as Error).message}`, { cause })
  }
}
