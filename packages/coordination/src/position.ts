/**
 * A schedule's position, serialised as `TIME pending|passed DIGITS`.
 *
 * Version 0.2.0 rejects any other format, and users may lack permission to write a second key. That
 * version writes its token as DIGITS and ignores them on read, so newer fields are packed there: a
 * leading 0 (which no token has), a 10-digit timetable fingerprint, a 6-digit attempt count and the
 * token.
 */

export interface Position {
  /**
   * The scheduled time of the most recently started run. Before the first run, this is the time
   * when the schedule started.
   */
  readonly tick: number
  /** Number of times that the run was started, or 0 if the run needs no retry. */
  readonly attempts: number
  /** Hash of the cron expression and time zone, or null if no hash was stored. */
  readonly timetable: number | null
}

const MAX_ATTEMPTS = 999_999

/** Returns null if the string is malformed. */
export function parsePosition(text: string): Position | null {
  const [, time = '', state, timetable, attempts = '1'] =
    /^(\S+) (pending|passed) (?:0(\d{10})(\d{6}))?\d+$/.exec(text) ?? []
  const tick = Date.parse(time)
  if (Number.isNaN(tick)) return null
  return {
    tick,
    attempts: state === 'pending' ? Number(attempts) : 0,
    timetable: timetable === undefined ? null : Number(timetable),
  }
}

export function formatPosition({ tick, attempts, timetable }: Position, token: number): string {
  const count = String(Math.min(attempts, MAX_ATTEMPTS)).padStart(6, '0')
  const details = timetable === null ? '' : `0${String(timetable).padStart(10, '0')}${count}`
  return `${new Date(tick).toISOString()} ${attempts > 0 ? 'pending' : 'passed'} ${details}${token}`
}
