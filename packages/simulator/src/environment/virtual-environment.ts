import type { Environment } from '@coracle/raft-core'
import type { Random } from './random.ts'
import type { VirtualClock } from './virtual-clock.ts'

export interface VirtualProcess {
  readonly clock: VirtualClock
  readonly random: Random
  /** Ratio of actual to nominal tick duration; 1 means no clock drift. */
  readonly drift: number
  /** Mean duration of an event loop iteration. */
  readonly turnMs: number
  readonly isAlive: () => boolean
  /** Returns the time at which the stalled event loop resumes. */
  readonly stalledUntil: () => number
  readonly ticked: () => void
}

/** Creates a virtual-time event loop for one process. No callbacks run after the process exits. */
export function virtualEnvironment(process: VirtualProcess): Environment {
  const { clock, random, drift, turnMs, isAlive, stalledUntil, ticked } = process
  const whenFree = (run: () => void): void => {
    const wait = stalledUntil() - clock.now
    if (!isAlive()) return
    if (wait > 0) clock.after(wait, () => whenFree(run))
    else run()
  }
  return {
    now: () => clock.now / drift,
    random: () => random.next(),
    schedule: (turn) =>
      clock.after(turnMs === 0 ? 0 : random.exponential(turnMs), () => whenFree(turn)),
    every: (intervalMs, beat) => {
      let isOver = false
      const next = (delayMs: number): void =>
        clock.afterSync(delayMs, () => {
          if (isOver || !isAlive()) return
          // If the event loop is stalled, the timer fires only once, when the stall ends.
          const wait = stalledUntil() - clock.now
          if (wait > 0) return next(wait)
          ticked()
          beat()
          next(intervalMs * drift)
        })
      next(intervalMs * drift * random.next())
      return () => {
        isOver = true
      }
    },
    after: (delayMs, callback) =>
      cancellable(callback, (run) =>
        clock.after(Math.max(1, delayMs) * drift, () => whenFree(run)),
      ),
  }
}

/** Creates a virtual-time event loop without drift, stalls or crashes. */
export function steadyEnvironment(clock: VirtualClock, random: Random): Environment {
  return {
    now: () => clock.now,
    random: () => random.next(),
    schedule: (turn) => clock.after(0, turn),
    every(intervalMs, beat) {
      let isOver = false
      const next = (): void =>
        clock.after(Math.max(1, intervalMs), () => {
          if (isOver) return
          beat()
          next()
        })
      next()
      return () => {
        isOver = true
      }
    },
    after: (delayMs, callback) =>
      cancellable(callback, (run) => clock.after(Math.max(1, delayMs), run)),
  }
}

function cancellable(callback: () => void, schedule: (run: () => void) => void): () => void {
  let pending: (() => void) | null = callback
  schedule(() => pending?.())
  return () => {
    pending = null
  }
}
