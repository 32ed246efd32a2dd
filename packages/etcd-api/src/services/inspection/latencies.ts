import type { RequestSummary } from '@coracle/etcd-protocol/wire'

/** Buckets per power of two. Limits the percentile error to 5%. */
const RESOLUTION = 8
/** Covers durations from one microsecond to two minutes. */
const BUCKETS = 27 * RESOLUTION

/** A latency histogram for one reporting interval. */
export class Latencies {
  /** The total request count, including unsampled requests. */
  count = 0
  readonly #counts = new Uint32Array(BUCKETS)

  /** Records a duration with the given sample weight. */
  add(ms: number, weight: number): void {
    const bucket = Math.min(Math.round(RESOLUTION * Math.log2(1 + 1_000 * ms)), BUCKETS - 1)
    this.#counts[bucket] = (this.#counts[bucket] as number) + weight
  }

  /** Returns the interval's summary and resets the histogram. */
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
