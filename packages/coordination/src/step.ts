/** Computes the scheduler's next action. Times are milliseconds since the epoch. */
import type { Progress } from './progress.ts'
import { selectNextRun, type Missed, type NextRunAfter } from './ticks.ts'

export interface Rules {
  readonly nextRunAfter: NextRunAfter
  /** Hash of the cron expression and time zone, used to detect schedule changes. */
  readonly scheduleHash: number
  readonly missed: Missed
  readonly maxAttempts: number
}

export type Step =
  /** Updates the schedule's stored progress without running the job. */
  | { readonly type: 'move'; readonly to: Progress; readonly warning?: Warning }
  /** Runs the job at its scheduled time. */
  | {
      readonly type: 'run'
      readonly tick: number
      readonly attempt: number
      /** How many of the earlier attempts ended in a shutdown. Default 0. */
      readonly shutdowns?: number | undefined
      readonly scheduleHash: number
    }
  | { readonly type: 'end' }

interface Warning {
  readonly consequence: string
  readonly reason: string
}

/**
 * Maximum tolerated clock skew between leaders. If the last run time is at most this far in the
 * future, the scheduler waits for the clock to catch up. Beyond this limit, the schedule restarts
 * from the current time.
 */
export const MAX_SKEW_MS = 60_000

export function nextStep(last: Progress | null, now: number, rules: Rules): Step {
  const { nextRunAfter, scheduleHash, missed, maxAttempts } = rules
  const countFrom = (tick: number): Progress => ({ tick, attempts: 0, scheduleHash })
  if (last === null) return { type: 'move', to: countFrom(now) }
  const time = new Date(last.tick).toISOString()
  if (last.tick > now + MAX_SKEW_MS) {
    const consequence = `the schedule resumes from ${new Date(now).toISOString()}`
    const reason = `its cursor is in the future, at ${time}; check for clock skew`
    return { type: 'move', to: countFrom(now), warning: { consequence, reason } }
  }
  if (last.attempts - (last.shutdowns ?? 0) >= maxAttempts) {
    const consequence = `the run scheduled for ${time} was abandoned`
    const reason = `it was interrupted at attempt ${last.attempts}, and maxAttempts is ${maxAttempts}`
    const to = { ...last, attempts: 0, shutdowns: 0 }
    return { type: 'move', to, warning: { consequence, reason } }
  }
  // Retry an interrupted run first, even if the schedule has changed.
  if (last.attempts > 0)
    return {
      type: 'run',
      tick: last.tick,
      attempt: last.attempts + 1,
      shutdowns: last.shutdowns,
      scheduleHash: last.scheduleHash ?? scheduleHash,
    }
  if (last.scheduleHash === null) return { type: 'move', to: countFrom(last.tick) }
  // If the schedule has changed, start it from the current time. Its earlier run times do not count
  // as missed runs.
  if (last.scheduleHash !== scheduleHash)
    return { type: 'move', to: countFrom(Math.max(last.tick, now)) }
  const tick = selectNextRun(nextRunAfter, { last: last.tick, now, missed })
  return tick === Infinity ? { type: 'end' } : { type: 'run', tick, attempt: 1, scheduleHash }
}
