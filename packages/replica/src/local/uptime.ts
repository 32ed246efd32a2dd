import type { Settings } from '../options.ts'

/** A monotonic clock that pauses while there is no known leader or the process is suspended. */
export class Uptime {
  readonly #settings: Settings
  #countedMs = 0
  /** Time of the last `tick()` call, or null while the clock is paused. */
  #runsSinceMs: number | null = null

  constructor(settings: Settings) {
    this.#settings = settings
  }

  now(): number {
    const { environment, electionMs } = this.#settings
    if (this.#runsSinceMs === null) return this.#countedMs
    return this.#countedMs + Math.min(environment.now() - this.#runsSinceMs, electionMs)
  }

  /**
   * Accumulates elapsed time, and pauses or resumes the clock. Must be called on every Raft tick.
   */
  tick({ hasLeader }: { readonly hasLeader: boolean }): void {
    this.#countedMs = this.now()
    this.#runsSinceMs = hasLeader ? this.#settings.environment.now() : null
  }
}
