/**
 * A lightweight histogram for the hot path. The Prometheus client's histogram looks up labels on
 * every observation, which would make puts 10% more expensive.
 */
import type { Histogram, Registry } from 'prom-client'
import type { Description } from './collect.ts'

export class FastHistogram {
  readonly #bounds: readonly number[]
  /** The number of values in each bucket, not cumulative; the last bucket is unbounded. */
  readonly #counts: number[]
  #sum = 0
  #count = 0

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds
    this.#counts = [...bounds, Infinity].map(() => 0)
  }

  observe(value: number): void {
    let at = 0
    while (value > (this.#bounds[at] ?? Infinity)) at += 1
    this.#counts[at] = (this.#counts[at] ?? 0) + 1
    this.#sum += value
    this.#count += 1
  }

  get count(): number {
    return this.#count
  }

  /** Returns Prometheus samples with cumulative buckets. */
  samples(name: string, labels: Labels): readonly Sample[] {
    let within = 0
    const buckets = this.#counts.map((more, at): Sample => {
      within += more
      const le = this.#bounds[at] ?? '+Inf'
      return { metricName: `${name}_bucket`, labels: { ...labels, le }, value: within }
    })
    return [
      ...buckets,
      { metricName: `${name}_sum`, labels, value: this.#sum },
      { metricName: `${name}_count`, labels, value: this.#count },
    ]
  }
}

type Labels = Readonly<Record<string, string | number>>

interface Sample {
  readonly metricName: string
  readonly labels: Labels
  readonly value: number
}

/**
 * Registers a histogram metric. `read` returns one histogram for each set of labels. Histograms
 * with no observations are not exported.
 */
export function fastHistograms(
  registry: Registry,
  { name, help }: Description,
  read: () => Iterable<readonly [FastHistogram, Labels]>,
): void {
  const metric = {
    name,
    help,
    type: 'histogram',
    aggregator: 'sum',
    async get() {
      const used = [...read()].filter(([{ count }]) => count > 0)
      const values = used.flatMap(([each, labels]) => each.samples(name, labels))
      return { name, help, type: 'histogram', aggregator: 'sum', values }
    },
  }
  // The cast is safe, because the registry only uses these properties.
  registry.registerMetric(metric as unknown as Histogram)
}
