/**
 * Records how long recent runs of an operation took, in milliseconds, to find the slowest. Runs
 * must not overlap.
 */
export class LongSpans {
  /**
   * A monotonic queue: durations decrease, so the first entry after a given time is the maximum.
   */
  readonly #ended: { readonly endedAt: number; readonly ms: number }[] = []
  #startedAt: number | null = null

  begin(now: number): void {
    this.#startedAt = now
  }

  end(now: number): void {
    const ms = this.#findRunningMs(now)
    this.#startedAt = null
    while ((this.#ended.at(-1)?.ms ?? Infinity) <= ms) this.#ended.pop()
    if (this.#ended.push({ endedAt: now, ms }) > MAX_SPANS) this.#ended.shift()
  }

  /** Returns the duration of the longest span that ended after `since` or is still running. */
  findLongestMs(since: number, now: number): number {
    const longest = this.#ended.find(({ endedAt }) => endedAt > since)
    return Math.max(longest?.ms ?? 0, this.#findRunningMs(now))
  }

  #findRunningMs(now: number): number {
    return now - (this.#startedAt ?? now)
  }
}

const MAX_SPANS = 64
