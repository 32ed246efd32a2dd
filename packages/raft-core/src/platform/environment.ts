/**
 * Provides time, randomness and scheduling to the node. Simulations inject their own implementation
 * to run deterministically. The protocol layer does not use this interface.
 */
export interface Environment {
  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number
  /**
   * Returns the wall-clock time in milliseconds since the Unix epoch. Raft itself never reads this
   * clock. Higher layers use it, for example, to keep counters increasing after a backup is
   * restored.
   */
  timeOfDay?(): number
  /** Returns a uniformly distributed number in [0, 1). */
  random(): number
  /**
   * Runs the callback in a later event-loop iteration, after pending I/O events, like
   * `setImmediate`.
   */
  schedule(turn: () => void): void
  /**
   * Runs the callback approximately every `intervalMs`. Returns a function that cancels the timer.
   */
  every(intervalMs: number, beat: () => void): () => void
  /**
   * Runs the callback once, after `delayMs`. Returns a function that cancels the timer. Default:
   * the first call of an `every` timer, which must then come after a full interval.
   */
  after?(delayMs: number, callback: () => void): () => void
}

/** Starts a one-shot timer in any environment. Returns a function that cancels the timer. */
export function runAfter(
  timers: Pick<Environment, 'every' | 'after'>,
  delayMs: number,
  callback: () => void,
): () => void {
  return timers.after ? timers.after(delayMs, callback) : firstInterval(timers, delayMs, callback)
}

function firstInterval(
  timers: Pick<Environment, 'every' | 'after'>,
  delayMs: number,
  callback: () => void,
): () => void {
  const cancel = timers.every(delayMs, () => {
    cancel()
    callback()
  })
  return cancel
}

/**
 * Creates an {@link Environment} that uses the real clock and `Math.random`. Works in Node.js,
 * browsers and workers.
 */
export function systemEnvironment(): Environment {
  return {
    now: () => performance.now(),
    timeOfDay: () => Date.now(),
    random: () => Math.random(),
    schedule: createSchedule(),
    every,
    // Uses `this`, so that `{ ...systemEnvironment(), every }` replaces all timers.
    after(delayMs, callback) {
      return firstInterval(this, delayMs, callback)
    },
  }
}

/**
 * The maximum timer delay (24.8 days). In Node.js and browsers, longer delays overflow and fire
 * immediately.
 */
const MAX_DELAY_MS = 2 ** 31 - 1

/**
 * Limits a delay to 24.8 days, the maximum that `setTimeout` supports. A longer timer therefore
 * fires early. If that is not acceptable, use the timers of `Environment`, which have no limit.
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
 * Returns `setImmediate`, or an equivalent for browsers. Unlike a microtask, such a callback runs
 * after pending I/O. The node can therefore collect several incoming messages and handle them with
 * one disk write.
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
