/** Checks that the periods in which a lock was held do not overlap. */
import type { Report } from '../report.ts'

/** A period in which a holder was entitled to the lock, in milliseconds on a common clock. */
export interface HeldPeriod {
  readonly from: number
  readonly until: number
}

/** Must exceed the number of acquisitions that can overtake a delayed report. */
const KEPT_PERIODS = 1_000

/** Returns a function that records a period. Periods can be recorded in any order. */
export function newExclusionChecker(report: Report): (holder: string, period: HeldPeriod) => void {
  const recent: (HeldPeriod & { readonly holder: string })[] = []
  return (holder, { from, until }) => {
    const other = recent.find((each) => each.from < until && from < each.until)
    if (other !== undefined) {
      const overlapMs = Math.min(until, other.until) - Math.max(from, other.from)
      const details = `${holder} and ${other.holder} both held the lock for ${Math.ceil(overlapMs)} ms`
      report.violation('mutual exclusion', details)
    }
    if (recent.push({ holder, from, until }) > KEPT_PERIODS) recent.shift()
  }
}
