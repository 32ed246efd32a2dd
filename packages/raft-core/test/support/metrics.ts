import { formatMetrics, type Metric } from '../../src/index.ts'

/** Returns the value of each series, by its name without the `coracle_raft_` prefix. */
export function seriesOf(source: { metrics(): readonly Metric[] }): Record<string, number> {
  const lines = formatMetrics(source.metrics()).matchAll(/^(?:coracle_raft_)?(\w\S*) (\S+)$/gm)
  return Object.fromEntries(Array.from(lines, ([, name, value]) => [name, Number(value)]))
}
