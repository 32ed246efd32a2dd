import type { KvCounts } from '../mvcc/counts.ts'

/** Returns a promise if bulk work should be throttled, so that clients have processor and disk. */
export type Throttle = () => Promise<void> | undefined

/** Cleaning stays this many times ahead of the puts, or it might never catch up with them. */
const CLEANING_LEAD = 2
/** A transfer is more urgent: until it ends, the cluster lacks a member, and the Raft log grows. */
export const TRANSFER_LEAD = 16

/** The pace of one piece of bulk work, a transfer or a cleaning: throttled only if there are clients. */
export class Pace {
  readonly #counts: KvCounts
  readonly #throttle: Throttle
  readonly #minLead: number
  readonly #putBytesAtStart: number
  #bytes = 0
  #operations: number

  constructor(counts: KvCounts, throttle: Throttle, minLead: number = CLEANING_LEAD) {
    this.#minLead = minLead
    this.#counts = counts
    this.#throttle = throttle
    this.#putBytesAtStart = counts.putBytes
    this.#operations = countOperations(counts)
  }

  /** Call after each step, with its size. Returns what to wait for before the next one. */
  after(bytes: number): Promise<void> | undefined {
    const before = this.#operations
    this.#operations = countOperations(this.#counts)
    this.#bytes += bytes
    // Resting is of use only if a client has done something since the last step, and is safe only
    // while the work gains on what clients add to it.
    const isAhead = this.#bytes >= this.#minLead * (this.#counts.putBytes - this.#putBytesAtStart)
    return isAhead && this.#operations > before ? this.#throttle() : undefined
  }

  /** Passes the chunks on, each as a step. */
  async *of(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const chunk of chunks) {
      yield chunk
      await this.after(chunk.byteLength)
    }
  }
}

function countOperations({ puts, deletes, ranges }: KvCounts): number {
  return puts + deletes + ranges
}
