/**
 * Detects expiry times that appear to use the wrong unit, such as seconds. Such rows are kept,
 * because deleting them by mistake would be irreversible.
 *
 * The checks use the parsed time, so they also catch `new Date(seconds).toISOString()`.
 */
import { encodeParts, narrow, prefixRange, type Range, tupleRange } from './keys.ts'

/** A time range in milliseconds since the Unix epoch. `to` is exclusive. */
type Period = readonly [from: number, to: number]

export interface ExpiryRules {
  /** The current time. */
  readonly date: number
  readonly strict: boolean
}

/**
 * The earliest plausible timestamp in milliseconds (a date in 1979). Timestamps mistakenly given in
 * seconds are smaller than this.
 */
const EARLIEST = 3e11
/** Values that look like timestamps in seconds, from 2001 onwards. */
const SECONDS: Period = [1e9, EARLIEST]
/**
 * Values that look like durations or like timestamps in seconds. Excludes 0, 1 and negative values,
 * which mean "already expired".
 */
const SECONDS_OR_DURATIONS: Period = [2, EARLIEST]
/**
 * Times after the year 9999. These are probably microseconds or nanoseconds, but could mean
 * "never".
 */
const FAR_FUTURE: Period = [3e14, Infinity]

export function isPlausible(time: number, rules: ExpiryRules): boolean {
  return !listImplausible(rules).some(([from, to]) => from <= time && time < to)
}

/** The ranges of an expiry index that hold implausible times, in ascending order. */
export function listImplausibleRanges(space: string, rules: ExpiryRules): Range[] {
  return listImplausible(rules).map(([from, to]) => ({
    from: space + encodeParts([from]),
    to: to === Infinity ? prefixRange(space).to : space + encodeParts([to]),
  }))
}

/**
 * Returns the expiry index ranges that contain expired rows: real timestamps first, then sentinels
 * such as 0.
 */
export function listDueRanges(space: string, rules: ExpiryRules): [Range, ...Range[]] {
  const past = { from: space, to: tupleRange(space + encodeParts([rules.date])).to }
  if (rules.date < EARLIEST) return [past]
  const gap = listImplausibleRanges(space, rules)[0] as Range
  return [narrow(past, { from: gap.to }), narrow(past, { to: gap.from })]
}

function listImplausible({ date, strict }: ExpiryRules): Period[] {
  // Allow small timestamps under fake timers, which usually start at 0.
  if (date < EARLIEST) return strict ? [FAR_FUTURE] : []
  return strict ? [SECONDS_OR_DURATIONS, FAR_FUTURE] : [SECONDS]
}
