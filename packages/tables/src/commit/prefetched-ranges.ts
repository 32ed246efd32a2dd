/** Batches range reads into a snapshot's first request, to save a round trip. */
import type { Operation, RangeAnswer, TxnOutcome } from '@coracle/etcd-client'
import { compareKeys, type Range } from '../format/keys.ts'

/** A range read to prefetch: either a count or one page of a scan. */
export type RangeRead = 'count' | { readonly limit: number; readonly reverse: boolean }

/**
 * The maximum number of ranges to prefetch. It limits the response size, because each range can
 * return a full page.
 */
const MAX_RANGES = 4

export class PrefetchedRanges {
  readonly #wanted = new Map<string, { readonly range: Range; readonly read: RangeRead }>()
  readonly #responses = new Map<string, RangeAnswer>()
  /** The total size of the ranges' start and end keys, in bytes. */
  bytes = 0

  get size(): number {
    return this.#wanted.size
  }

  add(range: Range, read: RangeRead): void {
    const isEmpty = compareKeys(range.from, range.to) >= 0 || (read !== 'count' && read.limit === 0)
    if (isEmpty || this.size === MAX_RANGES) return
    this.#wanted.set(toId(range, read), { range, read })
    this.bytes += Buffer.byteLength(range.from + range.to)
  }

  toOperations(serializable: boolean): Operation[] {
    return Array.from(this.#wanted.values(), ({ range: get, read }) =>
      read === 'count'
        ? { get, serializable, countOnly: true }
        : {
            get,
            serializable,
            limit: read.limit,
            order: read.reverse ? 'descending' : 'ascending',
          },
    )
  }

  /**
   * Caches the range results, which are at the end of the `txn` response. If a stale read was
   * retried, the new results replace the old results.
   */
  save({ answers }: TxnOutcome): void {
    let at = answers.length - this.size
    for (const id of this.#wanted.keys()) this.#responses.set(id, answers[at++] as RangeAnswer)
  }

  find(range: Range, read: RangeRead): RangeAnswer | undefined {
    return this.#responses.get(toId(range, read))
  }
}

function toId({ from, to }: Range, read: RangeRead): string {
  return `${from}\n${to}\n${read === 'count' ? read : `${read.limit} ${read.reverse}`}`
}
