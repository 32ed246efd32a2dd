import type { KvCounts } from '../mvcc/counts.ts'

/**
 * Throttles background work in favour of client requests. Returns a promise to await if the work
 * should pause.
 */
export type Throttle = () => Promise<void> | undefined

/**
 * The minimum ratio of garbage collection throughput to client write throughput. Below this ratio,
 * garbage collection is not throttled, so that it can keep up.
 */
const GC_THROUGHPUT_RATIO = 2
/**
 * The minimum ratio of snapshot transfer throughput to client write throughput. Below this ratio,
 * the transfer is not throttled. Transfers must finish quickly, because the receiving member is
 * unavailable and the Raft log keeps growing in the meantime.
 */
export const TRANSFER_THROUGHPUT_RATIO = 16

/** Throttles a snapshot transfer or garbage collection pass while clients are active. */
export class JobThrottler {
  readonly #counts: KvCounts
  readonly #throttle: Throttle
  readonly #minRatio: number
  readonly #putBytesAtStart: number
  #bytes = 0
  #operations: number

  constructor(counts: KvCounts, throttle: Throttle, minRatio: number = GC_THROUGHPUT_RATIO) {
    this.#minRatio = minRatio
    this.#counts = counts
    this.#throttle = throttle
    this.#putBytesAtStart = counts.putBytes
    this.#operations = countOperations(counts)
  }

  /**
   * Records that the job processed `bytes` more bytes. Returns a promise to await if the job should
   * pause.
   */
  after(bytes: number): Promise<void> | undefined {
    const before = this.#operations
    this.#operations = countOperations(this.#counts)
    this.#bytes += bytes
    // Throttle only if clients are active and the job's throughput is well above their write
    // throughput.
    const isAhead = this.#bytes >= this.#minRatio * (this.#counts.putBytes - this.#putBytesAtStart)
    return isAhead && this.#operations > before ? this.#throttle() : undefined
  }

  /** Throttles a stream of chunks. */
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
