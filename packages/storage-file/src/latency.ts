/** I/O runs on the event loop while average latency is below this threshold. */
const QUICK_MS = 1
/** A call slower than this is a stall. A disk stall moves I/O to the thread pool for `STALL_PAUSE_MS`. */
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
/** Two stalls within this many calls are attributed to the disk. */
const REPEATED_STALL_CALLS = 16
/** Minimum interval between samples of `diskReads`, because each sample is a system call. */
const SAMPLE_INTERVAL_MS = 10

export interface LatencyOptions {
  /** Overrides `QUICK_MS`. */
  readonly quickMs?: number
  /** Overrides `STALL_MS`. */
  readonly stallMs?: number
  /** Caps each latency in the average, to limit outliers caused by CPU contention. */
  readonly maxCountedMs?: number
  /**
   * Returns a counter that increases when the process reads from a disk instead of the page cache.
   * Without this option, every stall is attributed to the disk.
   */
  readonly diskReads?: () => number
}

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
  #callsSinceStall = Infinity
  /** A recent value of `diskReads`, from before the current call. */
  #sample = { diskReads: 0, atMs: -Infinity }
  readonly #diskReads: (() => number) | undefined
  readonly #quickMs: number
  readonly #stallMs: number
  readonly #maxCountedMs: number

  constructor({
    quickMs = QUICK_MS,
    stallMs = STALL_MS,
    maxCountedMs = Infinity,
    diskReads,
  }: LatencyOptions = {}) {
    this.#diskReads = diskReads
    this.#maxCountedMs = maxCountedMs
    this.#quickMs = quickMs
    this.#stallMs = stallMs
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
    this.#callsSinceStall += 1
    if (tookMs > this.#stallMs) {
      if (!this.#wasProcessPaused()) this.#poolUntil = endedMs + STALL_PAUSE_MS
      this.#callsSinceStall = 0
    }
    if (this.#diskReads !== undefined && endedMs - this.#sample.atMs >= SAMPLE_INTERVAL_MS)
      this.#sample = { diskReads: this.#diskReads(), atMs: endedMs }
  }

  /**
   * Whether the stall was a process pause, such as CPU throttling in a container. If the process read
   * nothing from a disk, the disk did not cause the stall. Some file systems do not count their reads,
   * so repeated stalls are never treated as pauses.
   */
  #wasProcessPaused(): boolean {
    if (this.#callsSinceStall <= REPEATED_STALL_CALLS) return false
    return this.#diskReads?.() === this.#sample.diskReads
  }
}
