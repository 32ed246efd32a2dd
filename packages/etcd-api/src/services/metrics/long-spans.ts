/** Remembers what was slow lately, of something that happens one at a time. Times are in milliseconds. */
export class LongSpans {
  /** Each is longer than all that have ended after it, so the first since some time is the longest. */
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

  /** The length of the longest span that reaches into the time from `since`, also if it still runs. */
  findLongestMs(since: number, now: number): number {
    const longest = this.#ended.find(({ endedAt }) => endedAt > since)
    return Math.max(longest?.ms ?? 0, this.#findRunningMs(now))
  }

  #findRunningMs(now: number): number {
    return now - (this.#startedAt ?? now)
  }
}

const MAX_SPANS = 64
