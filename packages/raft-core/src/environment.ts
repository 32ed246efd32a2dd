/**
 * Time, randomness and scheduling, injected into the node, so that a simulation can run the whole
 * stack deterministically. The protocol itself does not use it.
 */
export interface Environment {
  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number
  /**
   * Wall-clock time in milliseconds since the Unix epoch. Raft does not use it, but higher layers
   * do, for example to advance counters past lost history after a restore.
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
    every(intervalMs, beat) {
      const timer = setInterval(beat, intervalMs)
      return () => clearInterval(timer)
    },
  }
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
