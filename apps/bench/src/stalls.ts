import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout } from 'node:timers/promises'

const RESOLUTION_MS = 5

export type WithStall<Result> = Result & { readonly longestStallMs: number }

/** Adds the longest time for which the event loop of this process stood still during the work. */
export async function watchStalls<Result>(work: () => Promise<Result>): Promise<WithStall<Result>> {
  const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  delays.enable()
  // The monitor sees a stall only between two of its samples.
  await setTimeout(2 * RESOLUTION_MS)
  const result = await work()
  await setTimeout(2 * RESOLUTION_MS)
  delays.disable()
  return { ...result, longestStallMs: delays.max / 1e6 }
}
