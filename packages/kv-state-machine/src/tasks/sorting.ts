import { BATCH_SIZE } from './batch-size.ts'
import type { Task } from './task.ts'

/**
 * The indexes from 0 to `length`, in a stable order by `compare`. A bottom-up merge sort, because
 * it can yield between any two comparisons, unlike the engine's own sort.
 */
export function* sortedIndexes(
  length: number,
  compare: (a: number, b: number) => number,
): Task<Uint32Array> {
  let from = new Uint32Array(length)
  for (let at = 0; at < length; at++) from[at] = at
  let to = new Uint32Array(length)
  let left = BATCH_SIZE
  for (let width = 1; width < length; width *= 2) {
    for (let start = 0; start < length; start += 2 * width) {
      const middle = Math.min(start + width, length)
      const end = Math.min(start + 2 * width, length)
      let a = start
      let b = middle
      for (let at = start; at < end; at++) {
        const takesFirst =
          a < middle && (b >= end || compare(from[a] as number, from[b] as number) <= 0)
        to[at] = from[takesFirst ? a++ : b++] as number
        left -= 1
        if (left > 0) continue
        left = BATCH_SIZE
        yield
      }
    }
    ;[from, to] = [to, from]
  }
  return from
}
