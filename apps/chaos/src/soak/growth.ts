/** Detects growth in resource usage. */

export interface Sample {
  readonly time: string
  readonly cycles: number
  /** Values keyed by process and metric name (`kind` or `kind: detail`). */
  readonly metrics: Readonly<Record<string, Readonly<Record<string, number>>>>
}

export interface Trend {
  readonly process: string
  readonly metric: string
  /** The values after the warm-up. */
  readonly values: readonly number[]
  readonly isGrowing: boolean
}

export const SAMPLES = 12
export const SAMPLES_FILE = 'samples.jsonl'
const WARM_UP = 3
const WINDOW = 3

const GENERIC_TYPES = [
  'Object',
  'ArrayBuffer',
  'Uint8Array',
  '(native)',
  '(number)',
  '(bigint)',
  '(string)',
  '(concatenated string)',
]

/** Allowed growth per metric or metric kind, independent of run duration. */
const TOLERANCES: Readonly<Record<string, number>> = {
  objects: 100,
  // Allow more growth for generic object types, which also fill bounded caches. For example, a node
  // keeps deduplication records for the last 2,048 to 4,096 forwarded writes.
  ...Object.fromEntries(GENERIC_TYPES.map((type) => [`objects: ${type}`, 6_000])),
  'heap bytes': 1 << 20,
  timers: 5,
  descriptors: 5,
  files: 10,
  'disk bytes': 4 << 20,
  // The log is deleted in segments of this size.
  'disk bytes: log': 16 << 20,
  // The core stacks hold large values, and a sample can come at any point between two snapshots.
  'heap bytes: with values': 32 << 20,
  'resident bytes': 64 << 20,
  'disk bytes: data': 64 << 20,
  'files: data': 32,
  // The storage replaces LevelDB's LOG and manifest at this size.
  'disk bytes: LOG and manifest': 8 << 20,
}

/** Times depend on the machine, and may grow by this share of their early maximum. */
const TIME_TOLERANCE = 0.5

/**
 * Compares the first samples after warm-up with the last samples of the run. A metric counts as
 * growing only if its late minimum exceeds its early maximum, so logs and caches that grow and
 * shrink periodically are not reported.
 */
export function trendsOf(samples: readonly Sample[]): Trend[] {
  return Object.entries(samples.at(-1)?.metrics ?? {}).flatMap(([process, latest]) =>
    Object.keys(latest).map((metric) => {
      const values = samples.slice(WARM_UP).map(({ metrics }) => metrics[process]?.[metric] ?? 0)
      const early = Math.max(...values.slice(0, WINDOW))
      const growth = Math.min(...values.slice(-WINDOW)) - early
      const tolerance = metric.startsWith('time:')
        ? TIME_TOLERANCE * early
        : (TOLERANCES[metric] ?? TOLERANCES[metric.replace(/:.*/s, '')] ?? 0)
      return { process, metric, values, isGrowing: values.length > 0 && growth > tolerance }
    }),
  )
}
