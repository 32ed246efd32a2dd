/**
 * Tracks the longest recent duration of a repeated operation, such as a disk write. Durations are
 * in milliseconds. Only one operation may be in progress at a time.
 */
export class LongSpans {
  /**
   * Completed operations, oldest first. An entry is dropped when a longer operation completes after
   * it, so each entry is the longest from its time onwards.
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

  /** Returns the duration of the longest operation that ended after `since` or is still running. */
  findLongestMs(since: number, now: number): number {
    const longest = this.#ended.find(({ endedAt }) => endedAt > since)
    return Math.max(longest?.ms ?? 0, this.#findRunningMs(now))
  }

  #findRunningMs(now: number): number {
    return now - (this.#startedAt ?? now)
  }
}

const MAX_SPANS = 64
