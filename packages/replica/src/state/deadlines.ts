/**
 * A set of named deadlines, used for timers and for the expiry of idempotency keys.
 *
 * Time advances only when a `tick` log entry is applied. The countdown for a new deadline starts at
 * the next `tick` entry, so a deadline can expire late but never early.
 */
import type { LogIndex } from '@coracle/raft-core'

export interface Deadlines {
  /** Deadlines whose countdown has not started yet, in log order. */
  readonly pending: Map<string, { readonly index: LogIndex; readonly delayMs: number }>
  /** Expiry times of the deadlines whose countdown has started. */
  readonly running: Map<string, number>
  /** Lower bound on the next expiry time. */
  earliestMs: number
}

/**
 * The current time on the replicated clock. `seen` is the last log index that the leader had
 * applied when it measured this time.
 */
interface ClockReading {
  readonly clockMs: number
  readonly seen: LogIndex
}

export function noDeadlines(): Deadlines {
  return { pending: new Map(), running: new Map(), earliestMs: Infinity }
}

export function setDeadline(
  deadlines: Deadlines,
  name: string,
  delay: { readonly index: LogIndex; readonly delayMs: number },
): void {
  deleteDeadline(deadlines, name)
  deadlines.pending.set(name, delay)
}

export function deleteDeadline({ pending, running }: Deadlines, name: string): boolean {
  return pending.delete(name) || running.delete(name)
}

export function hasDeadline({ pending, running }: Deadlines, name: string): boolean {
  return pending.has(name) || running.has(name)
}

/**
 * Returns the time at which the next `tick` log entry is needed. Returns 0 if a new deadline is
 * waiting for its countdown to start.
 */
export function nextTickMs({ pending, earliestMs }: Deadlines): number {
  return pending.size > 0 ? 0 : earliestMs
}

/**
 * Starts the countdown for deadlines created at or before the log index `seen`. Then fires the
 * expired deadlines, earliest first.
 */
export function advance(
  deadlines: Deadlines,
  reading: ClockReading,
  expire: (name: string) => void,
): void {
  const { running } = deadlines
  const { clockMs } = reading
  startDelays(deadlines, reading)
  if (clockMs < deadlines.earliestMs) return
  const due: (readonly [string, number])[] = []
  deadlines.earliestMs = Infinity
  running.forEach((atMs, name) => {
    if (atMs <= clockMs) due.push([name, atMs])
    else deadlines.earliestMs = Math.min(deadlines.earliestMs, atMs)
  })
  // Check that each deadline still exists, because an earlier handler may have cancelled or reset
  // the deadline.
  for (const [name] of due.sort(([, a], [, b]) => a - b)) if (running.delete(name)) expire(name)
}

/**
 * Like `advance`, but scans deadlines in FIFO order and stops at the first unexpired deadline. This
 * is faster when many deadlines have the same delay.
 */
export function advanceInOrder(
  deadlines: Deadlines,
  reading: ClockReading,
  expire: (name: string) => void,
): void {
  startDelays(deadlines, reading)
  for (const [name, atMs] of deadlines.running) {
    deadlines.earliestMs = atMs
    if (atMs > reading.clockMs) return
    deadlines.running.delete(name)
    expire(name)
  }
  deadlines.earliestMs = Infinity
}

function startDelays(deadlines: Deadlines, { clockMs, seen }: ClockReading): void {
  const { pending, running } = deadlines
  for (const [name, { index, delayMs }] of pending) {
    if (index > seen) break
    pending.delete(name)
    running.set(name, clockMs + delayMs)
    deadlines.earliestMs = Math.min(deadlines.earliestMs, clockMs + delayMs)
  }
}
