import type { SlowRequestLog } from '../options/request-logs.ts'
import { callGuarded } from './guarded.ts'

/**
 * The maximum number of warnings per time window. Slow requests come in bursts, and the first few
 * are enough for diagnosis.
 */
const MAX_PER_WINDOW = 10
const WINDOW_MS = 10_000

type Fields = Readonly<Record<string, unknown>>

/** Rate-limits one type of warning, and logs a summary of suppressed warnings. */
export class BoundedWarnings {
  readonly #log: SlowRequestLog
  readonly #message: string
  #windowEnd = 0
  #count = 0
  #longestSuppressedMs = 0

  constructor(log: SlowRequestLog, message: string) {
    this.#log = log
    this.#message = message
  }

  /**
   * Logs a warning unless the rate limit has been reached. `describe` builds the log fields, and is
   * called only if the warning is logged.
   */
  add(now: number, tookMs: number, describe: () => Fields): void {
    if (this.#count === 0) this.#windowEnd = now + WINDOW_MS
    this.#count += 1
    if (this.#count <= MAX_PER_WINDOW) this.#warn(describe, this.#message)
    else this.#longestSuppressedMs = Math.max(this.#longestSuppressedMs, tookMs)
  }

  /**
   * If the rate limit window has ended, logs how many warnings were suppressed and starts a new
   * window. Call this periodically, and pass `Infinity` on shutdown.
   */
  advanceTo(now: number): void {
    if (now < this.#windowEnd) return
    const suppressed = this.#count - MAX_PER_WINDOW
    const ms = { longest: Math.round(this.#longestSuppressedMs) }
    if (suppressed > 0) this.#warn(() => ({ suppressed, ms }), `${this.#message} (not logged)`)
    this.#count = 0
    this.#longestSuppressedMs = 0
  }

  #warn(describe: () => Fields, message: string): void {
    // Ignore logger errors: there is nowhere to report them, and they must not fail the request.
    callGuarded(
      () => this.#log.warn(describe(), message),
      () => {},
    )
  }
}
