/**
 * Provides time, randomness and scheduling to the node. Simulations inject their own implementation
 * to run deterministically. The protocol layer does not use this interface.
 */
export interface Environment {
  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number
  /**
   * Wall-clock time in milliseconds since the Unix epoch. Used only by layers above Raft, for
   * example to avoid reusing counter values after restoring a backup.
   */
  timeOfDay?(): number
  /** Returns a uniformly distributed number in [0, 1). */
  random(): number
  /** Runs the callback once in a later macrotask, after pending input has been delivered. */
  schedule(turn: () => void): void
  /**
   * Runs the callback approximately every `intervalMs`. Returns a function that cancels the timer.
   */
  every(intervalMs: number, beat: () => void): () => void
}

/** System time and randomness, for Node, browsers and workers. */
export function systemEnvironment(): Environment {
  return {
    now: () => performance.now(),
    timeOfDay: () => Date.now(),
    random: () => Math.random(),
    schedule: createSchedule(),
    every,
  }
}

/**
 * The maximum timer delay (24.8 days). In Node.js and browsers, longer delays overflow and fire
 * immediately.
 */
const MAX_DELAY_MS = 2 ** 31 - 1

/**
 * Caps a delay at 24.8 days, the maximum that platform timers support. Use it only where firing
 * early is acceptable. `Environment.every` supports longer intervals.
 *
 * @internal
 */
export function capDelay(delayMs: number): number {
  return Math.min(delayMs, MAX_DELAY_MS)
}

/**
 * Like `setInterval`, but supports arbitrarily long intervals. Returns a function that cancels the
 * timer.
 */
function every(intervalMs: number, callback: () => void): () => void {
  const steps = Math.ceil(intervalMs / MAX_DELAY_MS)
  let elapsed = 0
  const step = (): void => {
    if (++elapsed % steps === 0) callback()
  }
  const stepMs = Number.isFinite(steps) ? Math.ceil(intervalMs / steps) : MAX_DELAY_MS
  const timer = steps > 1 ? setInterval(step, stepMs) : setInterval(callback, intervalMs)
  return () => clearInterval(timer)
}

type Schedule = (turn: () => void) => void

/** The subset of `MessagePort` that is common to all platforms. */
interface Port {
  onmessage: (() => void) | null
  postMessage(message: null): void
}

/**
 * Schedules a macrotask rather than a microtask, so that messages that arrive together are batched
 * into one iteration and one disk write.
 */
function createSchedule(): Schedule {
  const { setImmediate } = globalThis as { setImmediate?: Schedule }
  if (setImmediate !== undefined) return (turn) => setImmediate(turn)
  const turns: (() => void)[] = []
  const { port1, port2 } = new MessageChannel() as unknown as Record<'port1' | 'port2', Port>
  port1.onmessage = () => turns.shift()?.()
  return (turn) => {
    turns.push(turn)
    port2.postMessage(null)
  }
}
