/** Throttles background work, such as snapshot transfers, according to client load. */
import { performance } from 'node:perf_hooks'
import { setTimeout } from 'node:timers/promises'

/** The time slice for background work, measured in active event-loop time. */
const SLICE_MS = 4
/** The pause length at full client load. It scales down linearly with the load. */
const MAX_PAUSE_MS = 32
/**
 * The event-loop utilization that counts as full load. It is below 1 because I/O-bound requests
 * never saturate the event loop.
 */
const FULL_LOAD = 0.4
/** The smoothing factor for the moving average of client load. */
const WEIGHT = 1 / 4

export interface LoopClock {
  /** Returns the event loop's cumulative active and idle times, in milliseconds. */
  readonly times: () => { readonly active: number; readonly idle: number }
  readonly sleep: (ms: number) => Promise<void>
}

const SYSTEM: LoopClock = { times: () => performance.eventLoopUtilization(), sleep: setTimeout }

/**
 * Creates a throttle that all background tasks share. Client load is measured as the event-loop
 * utilization during a pause, so all background tasks must pause at the same time.
 */
export function createThrottle({ times, sleep }: LoopClock = SYSTEM): () =>
  | Promise<void>
  | undefined {
  let load = FULL_LOAD
  let sliceEnd = 0
  let resting: Promise<void> | undefined
  const rest = async (): Promise<void> => {
    const before = times()
    await sleep(Math.max(1, Math.round(Math.min(1, load / FULL_LOAD) * MAX_PAUSE_MS)))
    const after = times()
    const active = after.active - before.active
    load += WEIGHT * (active / Math.max(1, active + after.idle - before.idle) - load)
    sliceEnd = after.active + SLICE_MS
    resting = undefined
  }
  return () => (times().active < sliceEnd ? undefined : (resting ??= rest()))
}
