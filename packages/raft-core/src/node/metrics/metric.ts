import { checkArray } from '../../arguments/checks.ts'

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

/**
 * Formats metrics in the Prometheus text format, whose content type is `text/plain; version=0.0.4`.
 *
 * @example
 * response.end(formatMetrics(node.metrics()))
 */
export function formatMetrics(metrics: readonly Metric[]): string {
  checkArray('metrics', metrics)
  const lines = metrics.flatMap(({ name, type, help, samples }) => [
    `# HELP ${name} ${escapeText(help)}\n`,
    `# TYPE ${name} ${type}\n`,
    ...samples.map(
      ({ labels, value, suffix = '' }) => `${name}${suffix}${formatLabels(labels)} ${value}\n`,
    ),
  ])
  return lines.join('')
}

function formatLabels(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${escapeText(value).replaceAll('"', '\\"')}"`,
  )
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

function escapeText(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}
