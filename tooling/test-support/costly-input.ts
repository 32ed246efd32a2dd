/** Helpers for testing that malformed requests consume bounded resources. */
import { GCProfiler, getHeapStatistics } from 'node:v8'

const fill = (piece: string, length: number): string => piece.repeat(length / piece.length)

/**
 * Functions that generate JSON input designed to be expensive to process. `length` is the
 * approximate size in characters.
 */
export const COSTLY_JSON: Readonly<Record<string, (length: number) => string>> = {
  'an object with a length': () => '{"length":30000000}',
  'nested arrays': (length) => fill('[', length / 2) + fill(']', length / 2),
  'nested objects': (length) => `${fill('{"a":', length * 0.8)}1${fill('}', length * 0.16)}`,
  'many objects': (length) => `[${fill('{},', length)}{}]`,
  'many members': (length) =>
    `{${Array.from({ length: length / 10 }, (_, i) => `"${i.toString(36)}_":0`).join()}}`,
  'many long numbers': (length) => `[${fill('1234567890123456 ', length)}]`,
  'one long number': (length) => fill('9', length),
  'a string that never ends': (length) => `[1234567890123456,"${fill('\\"', length)}`,
}

/**
 * Returns the total bytes allocated during `run`, including memory that was later garbage
 * collected. Unlike elapsed time, allocation is a cost measure that does not depend on machine
 * speed.
 */
export async function countAllocatedBytes(run: () => Promise<unknown>): Promise<number> {
  const profiler = new GCProfiler()
  const before = bytesInUse()
  profiler.start()
  await run()
  let bytes = bytesInUse() - before
  for (const { beforeGC, afterGC } of profiler.stop().statistics) {
    const [full, swept] = [beforeGC.heapStatistics, afterGC.heapStatistics]
    bytes += full.usedHeapSize + full.externalMemory - swept.usedHeapSize - swept.externalMemory
  }
  return bytes
}

function bytesInUse(): number {
  const { used_heap_size, external_memory } = getHeapStatistics()
  return used_heap_size + external_memory
}
