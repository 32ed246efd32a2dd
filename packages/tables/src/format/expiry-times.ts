/**
 * Detects expiry times that appear to be in the wrong unit, such as seconds instead of
 * milliseconds. Rows with such times never expire, to avoid accidental data loss.
 *
 * Date strings are parsed before they are checked, so `new Date(seconds).toISOString()` is detected
 * too.
 */
import type { Expiry } from './catalog.ts'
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
/**
 * Values in this range are probably Unix timestamps in seconds. The lower bound is a date in 2001.
 */
const SECONDS: Period = [1e9, EARLIEST]
/**
 * Values in this range are probably durations or Unix timestamps in seconds. The range starts at 2,
 * because applications use 0, 1 and negative values to mean "already expired".
 */
const SECONDS_OR_DURATIONS: Period = [2, EARLIEST]
/**
 * Timestamps after the year 9999. They are probably in microseconds or nanoseconds, although an
 * application might use such a value to mean "never expires".
 */
const FAR_FUTURE: Period = [3e14, Infinity]

/**
 * Values such as 0, -1 and the year 1. This library reads them as "already expired", but other
 * systems use them for "never expires".
 */
const SENTINELS_END = SECONDS_OR_DURATIONS[0]

/** Whether a time is a sentinel such as 0. Fake timers start at 0, so they have no sentinels. */
export function isSentinel(time: number | undefined, date: number): boolean {
  return time !== undefined && time < SENTINELS_END && date >= EARLIEST
}

/** Returns the expiry index range of the times for which `isSentinel` is true. */
export function toSentinelRange(space: string, date: number): Range {
  return { from: space, to: date < EARLIEST ? space : space + encodeParts([SENTINELS_END]) }
}

/** Whether a row with this expiry time is deleted once the time has passed. */
export function mayExpire(time: number, { isReady }: Expiry, rules: ExpiryRules): boolean {
  return isPlausible(time, rules) && (isReady || !isSentinel(time, rules.date))
}

export function isPlausible(time: number, rules: ExpiryRules): boolean {
  return !listImplausible(rules).some(([from, to]) => from <= time && time < to)
}

/**
 * Returns the expiry index ranges for timestamps that appear to be in the wrong unit, in ascending
 * order.
 */
export function listImplausibleRanges(space: string, rules: ExpiryRules): Range[] {
  return listImplausible(rules).map(([from, to]) => ({
    from: space + encodeParts([from]),
    to: to === Infinity ? prefixRange(space).to : space + encodeParts([to]),
  }))
}

/**
 * Returns the expiry index ranges that refer to expired rows. The first range covers normal
 * timestamps. The second covers values such as 0 that mean "already expired".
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
