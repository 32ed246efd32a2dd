import { checkArray, checkObject, checkString } from '../../arguments/checks.ts'

/** A metric as plain data, with Prometheus's naming conventions. */
export interface Metric {
  readonly name: string
  readonly help: string
  readonly type: 'gauge' | 'counter' | 'histogram'
  /** Empty if the value is unknown, such as a peer's lag on a follower. */
  readonly samples: readonly {
    readonly labels: Readonly<Record<string, string>>
    readonly value: number
    /** Set in a histogram. Its buckets are cumulative, and have their upper bound in the label `le`. */
    readonly suffix?: '_bucket' | '_sum' | '_count'
  }[]
}

type MetricRow = readonly [name: string, help: string, value: number | boolean | Metric['samples']]

/** Creates a counter for each name that ends in `_total`, and a gauge for any other. */
export function metricsFrom(
  prefix: string,
  rows: readonly MetricRow[],
): (Metric & { readonly type: 'gauge' | 'counter' })[] {
  return rows.map(([name, help, value]) => ({
    name: `${prefix}_${name}`,
    help,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    samples: typeof value === 'object' ? value : [{ labels: {}, value: Number(value) }],
  }))
}

type Labels = Readonly<Record<string, string>>

/**
 * Formats metrics in the Prometheus text format, whose content type is `text/plain; version=0.0.4`.
 * `labels` are added to every series. To export several nodes, list each with its own labels in one
 * call, because a document may describe each metric only once.
 *
 * Throws a RangeError if a label's name is invalid or is already in use, such as `peer`, `role`,
 * `reason` or `le`, or if two series are identical.
 *
 * @example
 * const ofOne = formatMetrics(node.metrics(), { cluster: 'orders' })
 * const ofAll = formatMetrics(
 *   nodes.map((each) => ({ metrics: each.metrics(), labels: { node: each.id } })),
 * )
 */
export function formatMetrics(
  metrics: readonly (Metric | { readonly metrics: readonly Metric[]; readonly labels: Labels })[],
  labels: Labels = {},
): string {
  checkArray('metrics', metrics)
  const families = new Map<string, string>()
  const known = new Set<string>()
  for (const source of metrics) {
    const group = 'metrics' in source ? source : { metrics: [source], labels: {} }
    const shared = addLabels(addLabels({}, labels), group.labels)
    for (const { name, type, help, samples } of group.metrics) {
      let text =
        families.get(name) ?? `# HELP ${name} ${escapeText(help)}\n# TYPE ${name} ${type}\n`
      for (const { labels: own, value, suffix = '' } of samples) {
        const series = `${name}${suffix}${formatLabels(addLabels(shared, own))}`
        if (known.has(series))
          throw new RangeError(`the series ${series} occurs twice: give each node its own labels`)
        known.add(series)
        text += `${series} ${value}\n`
      }
      families.set(name, text)
    }
  }
  return [...families.values()].join('')
}

function addLabels(labels: Labels, added: Labels): Labels {
  checkObject('labels', added)
  for (const [name, value] of Object.entries(added)) {
    checkString(`the label ${name}`, value)
    // Prometheus reserves the names that begin with two underscores.
    if (!/^(?!__)[a-z_]\w*$/i.test(name) || Object.hasOwn(labels, name))
      throw new RangeError(`the label name ${JSON.stringify(name)} is invalid or already in use`)
  }
  return { ...labels, ...added }
}

function formatLabels(labels: Labels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escapeText(value).replaceAll('"', '\\"')}"`,
  )
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

function escapeText(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}
