/** A job that the leader runs at each tick. */
import { Cursor } from './cursor.ts'
import { lead } from './lead.ts'
import { checkChoice, checkOptions, checkType, type LeadOptions, type Lock } from './options.ts'
import { runJob, type ScheduledRun } from './run.ts'
import { MAX_SKEW_MS, nextStep, type Rules } from './step.ts'
import { fingerprint, type Missed, ticksOf, type Timetable } from './ticks.ts'
import { pause } from './waiting.ts'

export type ScheduleOptions = Timetable &
  LeadOptions & {
    /**
     * What becomes of a run that is interrupted by a crash, lost leadership or the signal: with
     * `at-least-once` the next leader repeats it, with `at-most-once` nobody does.
     *
     * A job that returns has finished, even after a loss or the signal, unless it may have been cut
     * short: it has read `signal` and that has aborted, or has read `held` or `token` and no longer leads.
     */
    readonly runs: 'at-most-once' | 'at-least-once'
    /** Default `latest`. */
    readonly missed?: Missed
    /**
     * After this many interrupted runs of one tick, the tick is given up and `onError` is told. A whole
     * number from 1, or Infinity. Default 5.
     */
    readonly maxAttempts?: number
  }

/** Timers do not follow a wall clock that is set, and overflow after 24 days. */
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
        if (step.trouble) lock.report(step.trouble.consequence, step.trouble.reason)
        await cursor.move(step.to)
        continue
      }
      const { tick, attempt, timetable } = step
      if (!(await pauseUntil(lock, tick, grant.signal))) continue
      if (!(await cursor.move({ tick, timetable, attempts: isRepeatable ? attempt : 0 }))) continue
      const ending = await runJob(lock, job, { ...grant, tick: new Date(tick), attempt })
      if (isRepeatable && ending !== 'interrupted')
        await cursor.finish(
          { tick, timetable, attempts: 0 },
          ending === 'finished' ? [] : [grant.held],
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
    throw new RangeError(
      `maxAttempts must be a whole number from 1, or Infinity, not ${maxAttempts}`,
    )
  return { ticks: ticksOf(options), timetable: fingerprint(options), missed, maxAttempts }
}

/** False if the clock was set back meanwhile, so that an earlier tick may be the next. */
async function pauseUntil({ clock }: Lock, time: number, signal: AbortSignal): Promise<boolean> {
  const began = clock.date()
  for (let now = began; now < time; now = clock.date()) {
    if (now < began - MAX_SKEW_MS) return false
    await pause(clock, Math.min(time - now, MAX_PAUSE_MS), signal)
  }
  return true
}
