/** The source of all time in this package, which a simulation can replace. */
import { EventEmitter, once } from 'node:events'
import { AbortScope, capDelay } from '@coracle/raft-core/internal'
import type { Task } from './tasks.ts'

export interface Clock {
  /** Monotonic time in milliseconds, with an arbitrary origin. */
  now(): number
  /** Wall-clock time in whole Unix milliseconds. */
  timeOfDay(this: void): number
  /** Runs the callback in a later event-loop iteration. */
  schedule(turn: () => void): void
  /** Runs the callback once after a delay. Returns a function that cancels the timer. */
  after(delayMs: number, action: () => void): () => void
}

export const systemClock: Clock = {
  now: () => performance.now(),
  timeOfDay: () => Date.now(),
  schedule: (turn) => setImmediate(turn),
  after(delayMs, action) {
    const timer = setTimeout(action, capDelay(delayMs))
    return () => clearTimeout(timer)
  },
}

/** Resolves after a delay. Rejects with an `AbortError` if the signal aborts first. */
export async function sleepOrThrow(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  const timer = new EventEmitter()
  const cancel = clock.after(ms, () => timer.emit('due'))
  using scope = new AbortScope(signal)
  await once(timer, 'due', { signal: scope.signal }).finally(cancel)
}

export function sleepOnSystemClock(ms: number, signal: AbortSignal): Promise<void> {
  return sleepOrThrow(systemClock, ms, signal)
}

/** Runs a task with a timeout. Returns true if it completed, or false if it timed out. */
export async function within(
  clock: Clock,
  ms: number,
  signal: AbortSignal,
  task: Task<void>,
): Promise<boolean> {
  signal.throwIfAborted()
  using end = new AbortScope(signal)
  const cancel = clock.after(Math.max(ms, 0), () => end.abort())
  try {
    await task(end.signal)
    return true
  } catch (error) {
    if (signal.aborted || !end.signal.aborted) throw error
    return false
  } finally {
    cancel()
  }
}
