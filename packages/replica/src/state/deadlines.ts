/**
 * Named deadlines on the replicated clock. That clock stands still between ticks, so a delay starts
 * only with the first tick that was measured after it was set: late is possible, early is not.
 */
import type { LogIndex } from '@coracle/raft-core'

export interface Deadlines {
  /** Delays that have not started, in the order of the entries that set them. */
  readonly pending: Map<string, { readonly index: LogIndex; readonly delayMs: number }>
  /** The time at which each of the others expires. */
  readonly running: Map<string, number>
  /** None expires before this time. */
  earliestMs: number
}

/** The time of a tick, and the last entry that its proposer had applied. */
interface Moment {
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

/** The time at which the next tick is needed. */
export function nextTickMs({ pending, earliestMs }: Deadlines): number {
  return pending.size > 0 ? 0 : earliestMs
}

/** Starts the delays that were set up to entry `seen`, and expires what is due, earliest first. */
export function advance(
  deadlines: Deadlines,
  moment: Moment,
  expire: (name: string) => void,
): void {
  const { running } = deadlines
  const { clockMs } = moment
  startDelays(deadlines, moment)
  if (clockMs < deadlines.earliestMs) return
  const due: (readonly [string, number])[] = []
  deadlines.earliestMs = Infinity
  running.forEach((atMs, name) => {
    if (atMs <= clockMs) due.push([name, atMs])
    else deadlines.earliestMs = Math.min(deadlines.earliestMs, atMs)
  })
  // The handler of one may cancel a later one, or set it anew.
  for (const [name] of due.sort(([, a], [, b]) => a - b)) if (running.delete(name)) expire(name)
}

/**
 * Like `advance`, but none expires before those that started earlier. For many equal delays: it
 * looks at no more than those that are due.
 */
export function advanceInOrder(
  deadlines: Deadlines,
  moment: Moment,
  expire: (name: string) => void,
): void {
  startDelays(deadlines, moment)
  for (const [name, atMs] of deadlines.running) {
    deadlines.earliestMs = atMs
    if (atMs > moment.clockMs) return
    deadlines.running.delete(name)
    expire(name)
  }
  deadlines.earliestMs = Infinity
}

function startDelays(deadlines: Deadlines, { clockMs, seen }: Moment): void {
  const { pending, running } = deadlines
  for (const [name, { index, delayMs }] of pending) {
    if (index > seen) break
    pending.delete(name)
    running.set(name, clockMs + delayMs)
    deadlines.earliestMs = Math.min(deadlines.earliestMs, clockMs + delayMs)
  }
}
