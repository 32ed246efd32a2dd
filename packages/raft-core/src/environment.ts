/**
 * Time, randomness and scheduling, injected into the node, so that a simulation can run the whole
 * stack deterministically. The protocol itself does not use it.
 */
export interface Environment {
  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number
  /** Milliseconds since 1970. No node reads it: a restore does, to get ahead of what was lost. */
  timeOfDay?(): number
  /** Uniform in [0, 1). */
  random(): number
  /** Runs `turn` once, in a later task of the event loop, after all pending input was delivered. */
  schedule(turn: () => void): void
  /** Runs `beat` about every `intervalMs`, until the returned function is called. */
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

/** Timers of Node and of browsers overflow after 24.8 days, and then fire immediately. */
const MAX_DELAY_MS = 2 ** 31 - 1

/**
 * Limits a delay to the range of a platform timer, for timeouts that may expire after 24.8 days
 * instead of later. `Environment.every` needs no such limit.
 *
 * @internal
 */
export function capDelay(delayMs: number): number {
  return Math.min(delayMs, MAX_DELAY_MS)
}

/** `setInterval` for an interval of any length. Returns a function that cancels it. */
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

/** The part of a message port that the types of all platforms share. */
interface Port {
  onmessage: (() => void) | null
  postMessage(message: null): void
}

/**
 * A macrotask, not a microtask: one turn then handles all messages that the sockets delivered
 * together, and one disk write covers them (batching).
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
