/**
 * Serialises a schedule's progress as `TIME pending|passed DIGITS`.
 *
 * Version 0.2.0 fails on any other format, but ignores the value of DIGITS, where it writes its
 * fencing token. To stay compatible, later versions pack their additional fields into DIGITS:
 * - a leading 0, which identifies this encoding (tokens never start with 0)
 * - the schedule hash (10 digits)
 * - the attempt count (6 digits)
 * - if any attempt ended in a shutdown, another 0 and the number of such attempts (6 digits).
 *   Versions before 0.9 ignore this field, and count every attempt.
 * - the fencing token
 *
 * These fields cannot go in a separate key, because users may lack permission to write it.
 */

/** The state that a schedule's cursor stores. */
export interface Progress {
  /**
   * The scheduled time of the most recently started run. Before the first run, this is the time
   * when the schedule started.
   */
  readonly tick: number
  /**
   * How many times the most recent run has been attempted. The value is 0 if the run needs no
   * retry, for example because it completed.
   */
  readonly attempts: number
  /** How many of the attempts ended in a shutdown or were extra retries, and do not count towards `maxAttempts`. */
  readonly shutdowns?: number
  /** Hash of the cron expression and time zone, or null if no hash was stored. */
  readonly scheduleHash: number | null
}

const MAX_ATTEMPTS = 999_999

/** Returns null if the string is malformed. */
export function parseProgress(text: string): Progress | null {
  const [, time = '', state, scheduleHash, attempts = '1', shutdowns] =
    /^(\S+) (pending|passed) (?:0(\d{10})(\d{6})(?:0(\d{6}))?)?\d+$/.exec(text) ?? []
  const tick = Date.parse(time)
  if (Number.isNaN(tick)) return null
  return {
    tick,
    attempts: state === 'pending' ? Number(attempts) : 0,
    ...(shutdowns === undefined ? {} : { shutdowns: Number(shutdowns) }),
    scheduleHash: scheduleHash === undefined ? null : Number(scheduleHash),
  }
}

export function formatProgress(progress: Progress, token: number): string {
  const { tick, attempts, shutdowns = 0, scheduleHash } = progress
  const counts = formatCount(attempts) + (shutdowns > 0 ? `0${formatCount(shutdowns)}` : '')
  const details = scheduleHash === null ? '' : `0${String(scheduleHash).padStart(10, '0')}${counts}`
  return `${new Date(tick).toISOString()} ${attempts > 0 ? 'pending' : 'passed'} ${details}${token}`
}

function formatCount(count: number): string {
  return String(Math.min(count, MAX_ATTEMPTS)).padStart(6, '0')
}
