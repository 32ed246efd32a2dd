/** Tunes V8's garbage collector for a workload with a small heap and many buffer allocations. */
import * as nodeModule from 'node:module'
import { declineCredit } from '@coracle/raft-core/internal'

/**
 * The minimum memory growth between major GCs, including buffers. Larger values use more memory and
 * barely improve performance.
 */
const MIN_GROWTH_BYTES = 64 << 20
const ADJUSTMENT_INTERVAL_MS = 5_000

/**
 * Runs `serve` with the GC tuned to reclaim short-lived buffers in minor collections. Call it after
 * all modules are loaded, because changing V8 flags invalidates the compile cache.
 */
export async function tuningGarbageCollection(serve: () => Promise<void>): Promise<void> {
  const { flushCompileCache } = nodeModule as { readonly flushCompileCache?: () => void }
  const { getHeapSpaceStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8')
  flushCompileCache?.()
  declineCredit()
  // Node 24 triggers a major GC after 64 MB of buffer allocations, but a minor GC only after 128 MB
  // (nodejs/node#61967). Lower the minor GC threshold to 16 MB.
  if (process.versions.node.startsWith('24.'))
    setFlagsFromString('--scavenger-max-new-space-capacity-mb=4')
  const adjust = (): void => {
    const old = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith('new_'))
    const bytes = old.reduce((sum, space) => sum + space.space_used_size, 0)
    setFlagsFromString(`--heap-growing-percent=${growthPercent(bytes)}`)
  }
  adjust()
  const timer = setInterval(adjust, ADJUSTMENT_INTERVAL_MS).unref()
  await serve().finally(() => clearInterval(timer))
}

/**
 * Computes V8's `--heap-growing-percent`, where 0 selects the default. V8 counts buffer allocations
 * as heap growth. With the default setting and a 16 MB heap, writing a few large values would
 * already trigger a major GC.
 */
function growthPercent(heapBytes: number): number {
  return heapBytes < MIN_GROWTH_BYTES ? Math.round((100 * MIN_GROWTH_BYTES) / heapBytes) : 0
}
