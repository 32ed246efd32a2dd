import type { Report } from './report.ts'

/** Counts how often each fault and event occurred, and in how many runs. */
export class CoverageTable {
  readonly #rows = new Map<string, { times: number; seeds: number }>()
  readonly #faults: readonly string[]

  constructor(faults: readonly string[]) {
    this.#faults = faults
    for (const fault of faults) this.#rows.set(`fault: ${fault}`, { times: 0, seeds: 0 })
  }

  add({ coverage }: Report): void {
    for (const [name, times] of Object.entries(coverage)) {
      const row = this.#rows.get(name) ?? { times: 0, seeds: 0 }
      this.#rows.set(name, { times: row.times + times, seeds: row.seeds + 1 })
    }
  }

  /** Faults that were never injected. */
  get missing(): readonly string[] {
    return this.#faults.filter((fault) => this.#rows.get(`fault: ${fault}`)?.times === 0)
  }

  /** A line about the linearizability searches, or null if there were none. */
  get searches(): string | null {
    const times = (result: string): number =>
      this.#rows.get(`linearizability: ${result}`)?.times ?? 0
    const total = times('conclusive') + times('inconclusive')
    return total === 0
      ? null
      : `${times('inconclusive')} of ${total} linearizability searches were inconclusive`
  }

  toString(): string {
    const rows = [...this.#rows].toSorted(([a], [b]) => (a < b ? -1 : 1))
    const lines = rows.map(
      ([name, { times, seeds }]) => `${`${times}`.padStart(10)}${`${seeds}`.padStart(7)}  ${name}`,
    )
    return ['     times  seeds', ...lines].join('\n')
  }
}
