/** Calls that take less than this on average are made on the event loop. */
const QUICK_MS = 1
/** After one that takes longer than this, the next ones go to the thread pool for a while. */
const STALL_MS = 50
const STALL_PAUSE_MS = 10_000
/**
 * The weight of a call in the moving average. On a busy machine a call also waits for a processor, which
 * says nothing about the disk, so calls that are faster than the average weigh more.
 */
const FASTER_WEIGHT = 1 / 4
const SLOWER_WEIGHT = 1 / 32
/** While the average is too high, one in so many calls is made on the event loop, to measure again. */
const TRIAL_INTERVAL = 16

/**
 * The recent latency of a disk, which decides where its next call is made. For a quick call, the way to
 * the thread pool and back costs more than the call itself: two context switches. A slow one would
 * block the event loop. Only calls on the event loop are measured: in the pool, the context switches
 * count too, and on a busy machine they take longer than a quick disk.
 */
export class Latency {
  #averageMs = 0
  #poolUntil = -Infinity
  #callsInPool = 0
  readonly #quickMs: number
  readonly #maxCountedMs: number

  /** A call counts as at most `maxCountedMs`: a single slow one may only have waited for a processor. */
  constructor({
    quickMs = QUICK_MS,
    maxCountedMs = Infinity,
  }: { readonly quickMs?: number; readonly maxCountedMs?: number } = {}) {
    this.#maxCountedMs = maxCountedMs
    this.#quickMs = quickMs
  }

  /** Whether the next call is made on the event loop. */
  usesEventLoop(nowMs: number): boolean {
    if (nowMs < this.#poolUntil) return false
    if (this.#averageMs < this.#quickMs) return true
    this.#callsInPool = (this.#callsInPool + 1) % TRIAL_INTERVAL
    return this.#callsInPool === 0
  }

  /** Adds a call on the event loop. */
  add(startedMs: number, endedMs: number): void {
    const tookMs = endedMs - startedMs
    const weight = tookMs < this.#averageMs ? FASTER_WEIGHT : SLOWER_WEIGHT
    this.#averageMs += (Math.min(tookMs, this.#maxCountedMs) - this.#averageMs) * weight
    if (tookMs > STALL_MS) this.#poolUntil = endedMs + STALL_PAUSE_MS
  }
}
