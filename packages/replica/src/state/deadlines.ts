/**
 * Named timeouts, used for application timers and idempotency key expiry.
 *
 * Time advances only when a `tick` log entry is applied. A new timer is armed by the next `tick`
 * entry, so timers can fire late but never early.
 */
import type { LogIndex } from '@coracle/raft-core'

export interface Deadlines {
  /** Timers that are not armed yet, in creation order. */
  readonly pending: Map<string, { readonly index: LogIndex; readonly delayMs: number }>
  /** Expiry times of the armed timers. */
  readonly running: Map<string, number>
  /** Lower bound on the next expiry time. */
  earliestMs: number
}

/**
 * A reading of the replicated clock. `seen` is the leader's applied index at the time of the
 * reading.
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
 * Returns the time at which the next `tick` log entry is due, or 0 if a timer is waiting to be
 * armed.
 */
export function nextTickMs({ pending, earliestMs }: Deadlines): number {
  return pending.size > 0 ? 0 : earliestMs
}

/**
 * Arms the timers created up to log index `reading.seen`, then fires expired timers in deadline
 * order.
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
  // Skip timers that an earlier callback in this loop cancelled or reset.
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
