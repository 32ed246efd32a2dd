import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout } from 'node:timers/promises'

const RESOLUTION_MS = 5

export type WithStall<Result> = Result & { readonly longestStallMs: number }

/** Runs `work` and adds the maximum event-loop delay to its result. */
export async function watchStalls<Result>(work: () => Promise<Result>): Promise<WithStall<Result>> {
  const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  delays.enable()
  // The monitor needs a sample before and after a stall to detect it.
  await setTimeout(2 * RESOLUTION_MS)
  const result = await work()
  await setTimeout(2 * RESOLUTION_MS)
  delays.disable()
  return { ...result, longestStallMs: delays.max / 1e6 }
}
