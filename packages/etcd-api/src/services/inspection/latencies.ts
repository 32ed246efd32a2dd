import type { RequestSummary } from '@coracle/etcd-protocol/wire'

/** Buckets per doubling: a percentile is off by 5 % at most. */
const RESOLUTION = 8
/** From a microsecond to two minutes. */
const BUCKETS = 27 * RESOLUTION

/** A histogram of the durations of one interval. */
export class Latencies {
  /** All requests, also those that were not timed. */
  count = 0
  readonly #counts = new Uint32Array(BUCKETS)

  /** `weight` is the number of requests that this one stands for. */
  add(ms: number, weight: number): void {
    const bucket = Math.min(Math.round(RESOLUTION * Math.log2(1 + 1_000 * ms)), BUCKETS - 1)
    this.#counts[bucket] = (this.#counts[bucket] as number) + weight
  }

  /** Ends the interval. */
  take(): RequestSummary {
    const total = this.#counts.reduce((sum, each) => sum + each, 0)
    const summary = {
      count: this.count,
      median_micros: this.#micros(total / 2),
      p99_micros: this.#micros(0.99 * total),
    }
    this.#counts.fill(0)
    this.count = 0
    return summary
  }

  #micros(rank: number): number {
    let seen = 0
    const bucket = this.#counts.findIndex((count) => (seen += count) >= rank)
    return Math.round(2 ** (bucket / RESOLUTION) - 1)
  }
}
