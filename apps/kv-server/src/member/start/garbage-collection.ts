/** V8 expects a program to allocate objects. A member allocates mostly buffers, and has a small heap. */
import * as nodeModule from 'node:module'

/** Objects and buffers between two full collections, at least. More saves little time, and costs its size in memory. */
const MIN_GROWTH_BYTES = 64 << 20
const ADJUSTMENT_INTERVAL_MS = 5_000

/**
 * Leaves short-lived buffers to minor collections while `serve` runs. Call it when the program is loaded,
 * because V8 rejects code that was cached under other flags.
 */
export async function tuningGarbageCollection(serve: () => Promise<void>): Promise<void> {
  const { flushCompileCache } = nodeModule as { readonly flushCompileCache?: () => void }
  const { getHeapSpaceStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8')
  flushCompileCache?.()
  // Node 24 starts a full collection after 64 MB of buffers, and a minor one only after 128 MB
  // (nodejs/node#61967). This lowers the second limit to 16 MB.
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
 * V8 counts new buffers as growth of the old generation, which it limits to a share of its size: with a heap
 * of 16 MB, a few large values would start a full collection. 0 leaves the share to V8.
 */
function growthPercent(heapBytes: number): number {
  return heapBytes < MIN_GROWTH_BYTES ? Math.round((100 * MIN_GROWTH_BYTES) / heapBytes) : 0
}
