/**
 * How far a schedule has come, and its text in the cursor: `TIME pending|passed DIGITS`.
 *
 * Version 0.2.0 refuses any other form, and users may have permission for no other key. It writes its
 * token as the digits and ignores those that it reads. So the rest stands there, after a 0, with which
 * no token begins: ten digits for the timetable, six for the attempts, and then the token.
 */

export interface Position {
  /** The last tick that was begun, or else the time from which ticks count. */
  readonly tick: number
  /** How many runs of that tick were begun, if a successor must run it again; otherwise 0. */
  readonly attempts: number
  /** The fingerprint of the timetable; null if the writer has left none. */
  readonly timetable: number | null
}

const MAX_ATTEMPTS = 999_999

/** Null if the text is no position. */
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
