/** Scheduled jobs, run by the elected leader. */
import { checkType } from '@coracle/etcd-client/carrier'
import { Cursor } from './cursor.ts'
import { lead } from './lead.ts'
import { checkChoice, checkOptions, type LeadOptions, type Lock } from './options.ts'
import { runJob, type ScheduledRun } from './run.ts'
import { MAX_SKEW_MS, nextStep, type Rules } from './step.ts'
import { fingerprint, type Missed, parseSchedule, type Timetable } from './ticks.ts'

export type ScheduleOptions = Timetable &
  LeadOptions & {
    /**
     * What happens when a run is interrupted by a crash, loss of leadership or an abort. With
     * `at-least-once`, the next leader retries the run. With `at-most-once`, the run is not
     * retried.
     *
     * A run also counts as interrupted if the job returns normally in one of these cases:
     * - The job accessed `signal`, and the signal aborted.
     * - The job accessed `held` or `token`, and leadership was lost.
     */
    readonly runs: 'at-most-once' | 'at-least-once'
    /** The catch-up policy for missed runs. Default `latest`. */
    readonly missed?: Missed
    /**
     * Maximum attempts per scheduled run. If every attempt is interrupted, the scheduler skips the
     * run and calls `onError`. A positive integer or Infinity. Default 5.
     */
    readonly maxAttempts?: number
  }

/**
 * Maximum time to sleep before checking the clock again. A single long timer would not notice
 * system clock changes, and would overflow after 24 days.
 */
const MAX_PAUSE_MS = 10_000

export function schedule(
  lock: Lock,
  options: ScheduleOptions,
  job: (run: ScheduledRun) => unknown,
): Promise<void> {
  const rules = parseRules(options)
  checkType('job', job, 'function')
  const isRepeatable = options.runs === 'at-least-once'

  return lead(lock, options, async (grant) => {
    const cursor = new Cursor(lock, grant)
    for (;;) {
      grant.signal.throwIfAborted()
      const step = nextStep(await cursor.read(), lock.clock.date(), rules)
      if (step.type === 'end') return
      if (step.type === 'move') {
        if (step.warning) lock.report(step.warning.consequence, step.warning.reason)
        await cursor.move(step.to)
        continue
      }
      const { tick, attempt, scheduleHash } = step
      if (!(await pauseUntil(lock, tick, grant.signal))) continue
      if (!(await cursor.move({ tick, scheduleHash, attempts: isRepeatable ? attempt : 0 })))
        continue
      const outcome = await runJob(lock, job, { ...grant, tick: new Date(tick), attempt })
      if (isRepeatable && outcome !== 'interrupted')
        await cursor.finish(
          { tick, scheduleHash, attempts: 0 },
          outcome === 'finished' ? [] : [grant.held],
        )
    }
  })
}

function parseRules(options: ScheduleOptions): Rules {
  checkOptions(options, [
    'cron',
    'timeZone',
    'next',
    'runs',
    'missed',
    'maxAttempts',
    'signal',
    'value',
  ])
  const { runs, missed = 'latest', maxAttempts = 5 } = options
  checkChoice('runs', runs, ['at-most-once', 'at-least-once'])
  checkChoice('missed', missed, ['skip', 'latest', 'all'])
  checkType('maxAttempts', maxAttempts, 'number')
  if (maxAttempts < 1 || Math.floor(maxAttempts) !== maxAttempts)
    throw new RangeError(`maxAttempts must be a positive integer or Infinity, not ${maxAttempts}`)
  return {
    nextRunAfter: parseSchedule(options),
    scheduleHash: fingerprint(options),
    missed,
    maxAttempts,
  }
}

/**
 * Sleeps until `time`. Returns false if the clock jumps backwards, in which case the caller must
 * recompute the next run time.
 */
async function pauseUntil({ clock }: Lock, time: number, signal: AbortSignal): Promise<boolean> {
  const began = clock.date()
  for (let now = began; now < time; now = clock.date()) {
    if (now < began - MAX_SKEW_MS) return false
    await clock.sleepOrThrow(Math.min(time - now, MAX_PAUSE_MS), signal)
  }
  return true
}
