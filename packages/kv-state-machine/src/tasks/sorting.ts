import { BATCH_SIZE } from './batch-size.ts'
import type { Task } from './task.ts'

/**
 * Returns the indexes [0, length), stably sorted by `compare`. Uses a bottom-up merge sort, which
 * can yield between comparisons, unlike the built-in sort.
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

/**
 * If at most this many results are requested, they are selected in a single pass instead of sorting
 * all items.
 */
const MAX_INSERTED = 16

/** Returns the indexes of the `limit` smallest items, in stable sorted order. */
export function* smallestIndexes(
  { length, limit }: { readonly length: number; readonly limit: number },
  compare: (a: number, b: number) => number,
): Task<ArrayLike<number>> {
  if (limit > MAX_INSERTED) return (yield* sortedIndexes(length, compare)).subarray(0, limit)
  const least: number[] = []
  for (let index = 0; index < length; index++) {
    if (index % BATCH_SIZE === BATCH_SIZE - 1) yield
    let at = least.length
    for (; at > 0 && compare(index, least[at - 1] as number) < 0; at--)
      if (at < limit) least[at] = least[at - 1] as number
    if (at < limit) least[at] = index
  }
  return least
}
