/** Prometheus text exposition format. */

export type Labels = Readonly<Record<string, string>>

export interface Sample {
  readonly labels: Labels
  readonly value: number
  /** Histogram series suffix: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string
}

export interface Family {
  /** The metric name, without the `coracle_tables_` prefix. */
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly samples: readonly Sample[]
}

/** Creates one sample per entry, using the entry's name as the value of `label`. */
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
export function formatFamilies(families: readonly Family[], shared: Labels): string {
  const lines = families.flatMap(({ name, type, help, samples }) => [
    `# HELP coracle_tables_${name} ${help}\n`,
    `# TYPE coracle_tables_${name} ${type}\n`,
    ...samples.map(
      ({ labels, value, suffix = '' }) =>
        `coracle_tables_${name}${suffix}{${formatLabels({ ...shared, ...labels })}} ${value}\n`,
    ),
  ])
  return lines.join('')
}

function formatLabels(labels: Labels): string {
  const escape = (text: string): string => text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escape(value)}"`)
    .join(',')
}

/** Histogram buckets, ranging from embedded read latency to the default timeout. */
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
