/** Runs a scheduled job once and determines whether it completed. */
import type { Grant } from './grant.ts'
import type { Lock } from './options.ts'
import { isAbortOf } from './waiting.ts'

export interface Run extends Grant {
  /**
   * The scheduled time of the run. It is the same for retries, so it can be used as an idempotency
   * key.
   */
  readonly tick: Date
}

/** The argument passed to a scheduled job. */
export interface ScheduledRun extends Run {
  /** The attempt number for this scheduled run, starting at 1. */
  readonly attempt: number
}

/**
 * The outcome of running a job:
 * - `finished`: the run is complete.
 * - `finished-if-held`: the run is complete only if this process is still the leader. Otherwise the
 *   job's writes may have been rejected.
 * - `interrupted`: the job may have stopped early.
 */
type RunOutcome = 'finished' | 'finished-if-held' | 'interrupted'

/**
 * Runs the job and determines whether it completed.
 *
 * A job can return normally without finishing its work. It may have stopped because `signal`
 * aborted, or its writes guarded by `held` or `token` may have been rejected. Getters record which
 * of these fields the job used.
 */
export async function runJob(
  lock: Lock,
  job: (run: ScheduledRun) => unknown,
  run: ScheduledRun,
): Promise<RunOutcome> {
  const { signal, held, token } = run
  const time = run.tick.toISOString()
  let mayHaveStopped = false
  let mayBeFenced = false
  try {
    await job({
      ...run,
      get signal() {
        mayHaveStopped = true
        return signal
      },
      get held() {
        mayBeFenced = true
        return held
      },
      get token() {
        mayBeFenced = true
        return token
      },
    })
  } catch (error) {
    mayHaveStopped = mayBeFenced = true
    if (!isAbortOf(signal, error)) lock.report(`the run scheduled for ${time} failed`, error)
  }
  if (mayHaveStopped && signal.aborted) return 'interrupted'
  return mayBeFenced ? 'finished-if-held' : 'finished'
}
