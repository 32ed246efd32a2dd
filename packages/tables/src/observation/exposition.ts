/** Prometheus text exposition format. */
import {
  type Family,
  formatFamilies,
  type Labels,
  type Sample,
} from '@coracle/etcd-protocol/internal'

/**
 * Converts a record to metric samples. For example, the label `state` and the record
 * `{ waiting: 3 }` produce `{state="waiting"} 3`.
 */
export function toSamples(
  labels: Labels,
  label: string,
  values: Readonly<Record<string, number>>,
): Sample[] {
  return Object.entries(values).map(([name, value]) => ({
    labels: { ...labels, [label]: name },
    value,
  }))
}

/** Formats metric families, adding the `shared` labels to every sample. */
export function formatTableMetrics(families: readonly Family[], shared: Labels): string {
  return formatFamilies(
    families.map((family) => ({
      ...family,
      name: `coracle_tables_${family.name}`,
      samples: family.samples.map((each) => ({ ...each, labels: { ...shared, ...each.labels } })),
    })),
  )
}

/** Upper bounds of the latency histogram's buckets. The largest equals the default call timeout. */
const BOUNDS_MS = [0.1, 0.25, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000, 30_000]

/** A latency histogram. */
export class Durations {
  /** Per-bucket counts. The last bucket is `+Inf`. */
  readonly #counts = new Float64Array(BOUNDS_MS.length + 1)
  #sumMs = 0

  add(ms: number): void {
    let at = 0
    while (ms > (BOUNDS_MS[at] ?? Infinity)) at++
    this.#counts[at] = (this.#counts[at] ?? 0) + 1
    this.#sumMs += ms
  }

  /** Returns the histogram's samples in seconds. */
  toSamples(labels: Labels): Sample[] {
    let count = 0
    const buckets = Array.from(this.#counts, (own, at) => {
      const boundMs = BOUNDS_MS[at]
      const le = boundMs === undefined ? '+Inf' : String(boundMs / 1_000)
      return { suffix: '_bucket', labels: { ...labels, le }, value: (count += own) }
    })
    return [
      ...buckets,
      { suffix: '_sum', labels, value: this.#sumMs / 1_000 },
      { suffix: '_count', labels, value: count },
    ]
  }
}
