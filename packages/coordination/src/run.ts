/** One run of a scheduled job, and whether it has done its work. */
import type { Grant } from './grant.ts'
import type { Lock } from './options.ts'
import { isAbortOf } from './waiting.ts'

export interface Run extends Grant {
  /** When the run was due. A repeated run has the same tick, so it serves as an idempotency key. */
  readonly tick: Date
}

/** What a scheduled job is given. */
export interface ScheduledRun extends Run {
  /** 1 for the first run of a tick, and one more for each repetition. */
  readonly attempt: number
}

/** `finished-if-held`: the job may have had a write refused, if leadership is lost by now. */
type Ending = 'finished' | 'finished-if-held' | 'interrupted'

/**
 * A job that returns may have given up early because of its signal, or have had its writes refused
 * because of `held` or `token`. To count that as finished would lose a tick. A job that never took them
 * cannot have.
 */
export async function runJob(
  lock: Lock,
  job: (run: ScheduledRun) => unknown,
  run: ScheduledRun,
): Promise<Ending> {
  const { signal, held, token } = run
  const time = run.tick.toISOString()
  let mayHaveStopped = false
  let mayBeRefused = false
  try {
    await job({
      ...run,
      get signal() {
        mayHaveStopped = true
        return signal
      },
      get held() {
        mayBeRefused = true
        return held
      },
      get token() {
        mayBeRefused = true
        return token
      },
    })
  } catch (error) {
    mayHaveStopped = mayBeRefused = true
    if (!isAbortOf(signal, error)) lock.report(`the run of ${time} failed`, error)
  }
  if (mayHaveStopped && signal.aborted) return 'interrupted'
  return mayBeRefused ? 'finished-if-held' : 'finished'
}
