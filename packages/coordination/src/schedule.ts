/** A job that the leader runs at each tick. */
import { Cursor } from './cursor.ts'
import type { Grant } from './grant.ts'
import { lead } from './lead.ts'
import { checkChoice, checkOptions, checkType, type LeadOptions, type Lock } from './options.ts'
import { dueTick, type Missed, ticksOf, type Timetable } from './ticks.ts'
import { isAbortOf, pause } from './waiting.ts'

export type ScheduleOptions = Timetable &
  LeadOptions & {
    /**
     * What becomes of a run that is interrupted by a crash, lost leadership or the signal: with
     * `at-least-once` the next leader repeats it, with `at-most-once` nobody does.
     */
    readonly runs: 'at-most-once' | 'at-least-once'
    /** Default `latest`. */
    readonly missed?: Missed
  }

export interface Run extends Grant {
  /** When the run was due. A repeated run has the same tick, so it serves as an idempotency key. */
  readonly tick: Date
}

/** Timers do not follow a wall clock that is set, and overflow after 24 days. */
const MAX_PAUSE_MS = 10_000

export function schedule(
  lock: Lock,
  options: ScheduleOptions,
  job: (run: Run) => unknown,
): Promise<void> {
  checkOptions(options, ['cron', 'timeZone', 'next', 'runs', 'missed', 'signal', 'value'])
  const { runs, missed = 'latest' } = options
  checkChoice('runs', runs, ['at-most-once', 'at-least-once'])
  checkChoice('missed', missed, ['skip', 'latest', 'all'])
  checkType('job', job, 'function')
  const ticks = ticksOf(options)
  const pending = runs === 'at-least-once'

  const run = async (grant: Grant, tick: Date): Promise<void> => {
    try {
      await job({ ...grant, tick })
    } catch (error) {
      if (!isAbortOf(grant.signal, error))
        lock.report(`the run of ${tick.toISOString()} failed`, error)
    }
    grant.signal.throwIfAborted()
  }

  return lead(lock, options, async (grant) => {
    const cursor = new Cursor(lock, grant)
    for (;;) {
      const last = await cursor.read()
      const now = Date.now()
      if (last === null) {
        await cursor.move({ tick: now, pending: false })
        continue
      }
      const tick = last.pending ? last.tick : dueTick(ticks, { last: last.tick, now, missed })
      if (tick === Infinity) return
      await pauseUntil(tick, grant.signal)
      if (!(await cursor.move({ tick, pending }))) continue
      await run(grant, new Date(tick))
      if (pending) await cursor.move({ tick, pending: false })
    }
  })
}

async function pauseUntil(time: number, signal: AbortSignal): Promise<void> {
  for (let leftMs = time - Date.now(); leftMs > 0; leftMs = time - Date.now())
    await pause(Math.min(leftMs, MAX_PAUSE_MS), signal)
}
