/** Shares the time of a member between its clients and bulk work, such as a snapshot transfer. */
import { performance } from 'node:perf_hooks'
import { setTimeout } from 'node:timers/promises'

/** Bulk work rests after the event loop has been active for this long, */
const SLICE_MS = 4
/** for this long under full load, and in proportion to the load below it. */
const MAX_REST_MS = 32
/** Clients that wait for a disk or the network cannot keep the loop busy all the time. */
const FULL_LOAD = 0.4
/** The weight of one rest in the moving average of the clients' load. */
const WEIGHT = 1 / 4

export interface LoopClock {
  /** The total time for which the event loop was active and idle, in milliseconds. */
  readonly times: () => { readonly active: number; readonly idle: number }
  readonly sleep: (ms: number) => Promise<void>
}

const SYSTEM: LoopClock = { times: () => performance.eventLoopUtilization(), sleep: setTimeout }

/** All bulk work rests together, so what the event loop does meanwhile is the load of clients. */
export function createThrottle({ times, sleep }: LoopClock = SYSTEM): () =>
  | Promise<void>
  | undefined {
  let load = FULL_LOAD
  let sliceEnd = 0
  let resting: Promise<void> | undefined
  const rest = async (): Promise<void> => {
    const before = times()
    await sleep(Math.max(1, Math.round(Math.min(1, load / FULL_LOAD) * MAX_REST_MS)))
    const after = times()
    const active = after.active - before.active
    load += WEIGHT * (active / Math.max(1, active + after.idle - before.idle) - load)
    sliceEnd = after.active + SLICE_MS
    resting = undefined
  }
  return () => (times().active < sliceEnd ? undefined : (resting ??= rest()))
}
