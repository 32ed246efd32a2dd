/** I/O runs on the event loop while average latency is below this threshold. */
const QUICK_MS = 1
/** A call slower than this is a stall, and moves I/O to the thread pool for `STALL_PAUSE_MS`. */
const STALL_MS = 50
const STALL_PAUSE_MS = 10_000
/**
 * Moving average weights. Fast samples count more, because slow samples may reflect CPU contention
 * rather than disk latency.
 */
const FASTER_WEIGHT = 1 / 4
const SLOWER_WEIGHT = 1 / 32
/** While latency is high, every Nth call runs on the event loop as a probe. */
const PROBE_INTERVAL = 16

/**
 * Tracks disk latency to choose between synchronous I/O and the thread pool. On a fast disk, the
 * pool's two context switches cost more than the I/O itself. On a slow disk, synchronous I/O would
 * block the event loop. Only synchronous calls are sampled, because pool timings include scheduling
 * delays.
 */
export class LatencyTracker {
  #averageMs = 0
  #poolUntil = -Infinity
  #callsInPool = 0
  readonly #quickMs: number
  readonly #maxCountedMs: number

  /** Samples are capped at `maxCountedMs` to limit outliers caused by CPU contention. */
  constructor({
    quickMs = QUICK_MS,
    maxCountedMs = Infinity,
  }: { readonly quickMs?: number; readonly maxCountedMs?: number } = {}) {
    this.#maxCountedMs = maxCountedMs
    this.#quickMs = quickMs
  }

  /** Whether the next call should run on the event loop. */
  usesEventLoop(nowMs: number): boolean {
    if (nowMs < this.#poolUntil) return false
    if (this.#averageMs < this.#quickMs) return true
    this.#callsInPool = (this.#callsInPool + 1) % PROBE_INTERVAL
    return this.#callsInPool === 0
  }

  /** Records the latency of a synchronous call. */
  add(startedMs: number, endedMs: number): void {
    const tookMs = endedMs - startedMs
    const weight = tookMs < this.#averageMs ? FASTER_WEIGHT : SLOWER_WEIGHT
    this.#averageMs += (Math.min(tookMs, this.#maxCountedMs) - this.#averageMs) * weight
    if (tookMs > STALL_MS) this.#poolUntil = endedMs + STALL_PAUSE_MS
  }
}
