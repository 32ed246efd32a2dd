import { randomBytes } from 'node:crypto'
import { setImmediate } from 'node:timers'

/** Source of time and randomness. Compatible with `Environment` from `@coracle/raft-core`. */
export interface Environment {
  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number
  /** Unix time in milliseconds. Default: the system clock. */
  readonly date?: () => number
  /** Returns a uniformly distributed number in [0, 1). */
  random(): number
  /** Generates lease ids. Default: cryptographically secure random bytes. */
  readonly randomBytes?: (length: number) => Buffer
  /** Runs the callback in a later event-loop iteration. */
  schedule(turn: () => void): void
  /** Runs the callback approximately every `intervalMs`. Returns a cancel function. */
  every(intervalMs: number, beat: () => void): () => void
}

export const systemEnvironment: Required<Environment> = {
  now: () => performance.now(),
  date: () => Date.now(),
  random: () => Math.random(),
  randomBytes,
  schedule: (turn) => setImmediate(turn),
  every(intervalMs, beat) {
    const timer = setInterval(beat, intervalMs)
    return () => clearInterval(timer)
  },
}

/** Node's maximum timer delay. Longer delays overflow and fire immediately. */
const MAX_TIMER_MS = 2 ** 31 - 1

/** Runs `action` after a delay, which may exceed Node's timer limit. Returns a cancel function. */
export function after(environment: Environment, delayMs: number, action: () => void): () => void {
  let stop = environment.every(Math.min(Math.max(Math.ceil(delayMs), 1), MAX_TIMER_MS), () => {
    stop()
    if (delayMs > MAX_TIMER_MS) stop = after(environment, delayMs - MAX_TIMER_MS, action)
    else action()
  })
  return () => stop()
}
