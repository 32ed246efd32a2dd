/**
 * Formats and merges metrics in the Prometheus text format, without any dependencies. The server
 * also uses prom-client, but that library cannot render synchronously or merge text from other
 * sources.
 */

export type Labels = Readonly<Record<string, string>>

export interface Sample {
  readonly labels: Labels
  readonly value: number
  /** The name suffix of a histogram series: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string
}

export interface Family {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly samples: readonly Sample[]
}

/**
 * Matches the start of a metrics line, without its value or description. Examples: `# HELP name`,
 * `# TYPE name` and `name{label="a"}`. Lines with the same match are duplicates.
 */
const LINE_KEY = /^(?:# (?:HELP|TYPE) (\S+)|[^#].*\}|[^#]\S*)/
const LABEL = /\w+="(?:[^"\\]|\\.)*"/g
const SEVERAL_LABELS = /(?<=^\w+\{).*",.*(?=\} \S+$)/gm

export function formatFamilies(families: readonly Family[]): string {
  const lines = families.flatMap(({ name, type, help, samples }) => [
    `# HELP ${name} ${help}\n`,
    `# TYPE ${name} ${type}\n`,
    ...samples.map(
      ({ labels, value, suffix = '' }) => `${name}${suffix}${formatLabels(labels)} ${value}\n`,
    ),
  ])
  return lines.join('')
}

function formatLabels(labels: Labels): string {
  const pairs = Object.entries(labels).map(
    ([name, value]) => `${name}="${value.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`,
  )
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

/**
 * Merges several Prometheus text outputs into one. Lines are grouped by metric, as the format
 * requires. If a header or series appears more than once, only the first occurrence is kept.
 */
export function mergeMetrics(texts: readonly string[]): string {
  const metrics = new Map<string, Map<string, string>>()
  for (const text of texts) {
    let name = ''
    for (const line of text.split('\n')) {
      const [key, described] = LINE_KEY.exec(line) ?? []
      if (key === undefined) continue
      name = described ?? name
      const lines = metrics.get(name) ?? new Map<string, string>()
      metrics.set(name, lines)
      if (!lines.has(key)) lines.set(key, `${line}\n`)
    }
  }
  return [...metrics.values()].flatMap((lines) => [...lines.values()]).join('')
}

/** Sorts the labels of every series in the text. */
export function sortAllLabels(text: string): string {
  return text.replaceAll(SEVERAL_LABELS, sortLabels)
}

/**
 * Sorts labels by name, with the histogram label `le` last. The order must match the Prometheus Go
 * client, because monitoring scripts search for exact lines.
 */
function sortLabels(text: string): string {
  const labels = (text.match(LABEL) ?? []).toSorted()
  const isBound = (label: string): boolean => label.startsWith('le=')
  return [...labels.filter((label) => !isBound(label)), ...labels.filter(isBound)].join(',')
}
