import type { Settings } from '../options.ts'

/** A monotonic clock that stands still while this member knows no leader, or is suspended. */
export class Uptime {
  readonly #settings: Settings
  #countedMs = 0
  /** Null while the clock stands. */
  #runsSinceMs: number | null = null

  constructor(settings: Settings) {
    this.#settings = settings
  }

  now(): number {
    const { environment, electionMs } = this.#settings
    if (this.#runsSinceMs === null) return this.#countedMs
    return this.#countedMs + Math.min(environment.now() - this.#runsSinceMs, electionMs)
  }

  /** Call once per tick of the node. */
  tick({ hasLeader }: { readonly hasLeader: boolean }): void {
    this.#countedMs = this.now()
    this.#runsSinceMs = hasLeader ? this.#settings.environment.now() : null
  }
}
