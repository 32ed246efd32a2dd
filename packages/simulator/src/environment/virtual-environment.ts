import type { Environment } from '@coracle/raft-core'
import type { Random } from './random.ts'
import type { VirtualClock } from './virtual-clock.ts'

export interface VirtualProcess {
  readonly clock: VirtualClock
  readonly random: Random
  /** Clock drift: how much longer a tick takes here than it should; 1 is exact. */
  readonly drift: number
  /** The mean duration of a turn of the event loop. */
  readonly turnMs: number
  readonly isAlive: () => boolean
  /** When the event loop ends its stall. */
  readonly stalledUntil: () => number
  readonly ticked: () => void
}

/** The event loop of one process on virtual time. It runs nothing after the process has died. */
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
          // A timer that expires during a stall fires once, afterwards.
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
  }
}

/** An event loop on virtual time that neither drifts, stalls nor dies. */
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
  }
}
