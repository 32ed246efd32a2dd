import type { SlowRequestLog } from '../options/request-logs.ts'
import { callGuarded } from './guarded.ts'

/** When one request is slow, thousands usually are, and the first few tell why. */
const MAX_PER_WINDOW = 10
const WINDOW_MS = 10_000

type Fields = Readonly<Record<string, unknown>>

/** Warnings of one kind at a bounded rate. Those above it are summed up in one more. */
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

  /** `describe` is not called for a warning that is suppressed. */
  add(now: number, tookMs: number, describe: () => Fields): void {
    if (this.#count === 0) this.#windowEnd = now + WINDOW_MS
    this.#count += 1
    if (this.#count <= MAX_PER_WINDOW) this.#warn(describe, this.#message)
    else this.#longestSuppressedMs = Math.max(this.#longestSuppressedMs, tookMs)
  }

  /** To be called regularly, and with `Infinity` at the end. */
  advanceTo(now: number): void {
    if (now < this.#windowEnd) return
    const suppressed = this.#count - MAX_PER_WINDOW
    const ms = { longest: Math.round(this.#longestSuppressedMs) }
    if (suppressed > 0) this.#warn(() => ({ suppressed, ms }), `${this.#message} (not logged)`)
    this.#count = 0
    this.#longestSuppressedMs = 0
  }

  #warn(describe: () => Fields, message: string): void {
    // If it fails, there is no other log to tell, and the request must not fail for it.
    callGuarded(
      () => this.#log.warn(describe(), message),
      () => {},
    )
  }
}
