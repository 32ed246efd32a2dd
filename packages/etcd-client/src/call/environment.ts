import { setImmediate } from 'node:timers'

/** Time and randomness. An `Environment` of `@coracle/raft-core` fits. */
export interface Environment {
  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number
  /** Milliseconds since 1970. Default: the system's. */
  readonly date?: () => number
  /** Uniform in [0, 1). */
  random(): number
  /** Runs `turn` once, in a later task of the event loop. */
  schedule(turn: () => void): void
  /** Runs `beat` about every `intervalMs`, until the returned function is called. */
  every(intervalMs: number, beat: () => void): () => void
}

export const systemEnvironment: Required<Environment> = {
  now: () => performance.now(),
  date: () => Date.now(),
  random: () => Math.random(),
  schedule: (turn) => setImmediate(turn),
  every(intervalMs, beat) {
    const timer = setInterval(beat, intervalMs)
    return () => clearInterval(timer)
  },
}

/** Node fires a longer timer at once. */
const MAX_TIMER_MS = 2 ** 31 - 1

/** Runs `action` once after a delay of any length, unless the returned function is called first. */
export function after(environment: Environment, delayMs: number, action: () => void): () => void {
  let stop = environment.every(Math.min(Math.max(Math.ceil(delayMs), 1), MAX_TIMER_MS), () => {
    stop()
    if (delayMs > MAX_TIMER_MS) stop = after(environment, delayMs - MAX_TIMER_MS, action)
    else action()
  })
  return () => stop()
}
