/** /metrics, in Prometheus's text format. */
import type { EtcdMetrics } from '../options/metrics.ts'
import type { Endpoint } from './endpoint.ts'

const LABEL = /\w+="(?:[^"\\]|\\.)*"/g
const SEVERAL_LABELS = /(?<=^\w+\{).*",.*(?=\} \S+$)/gm

export function metricsEndpoint(metrics: EtcdMetrics): Endpoint {
  return async () => ({
    status: 200,
    type: metrics.registry.contentType,
    body: await formatAllMetrics(metrics),
  })
}

/**
 * Renders the `/metrics` response body.
 *
 * @internal
 */
export async function formatAllMetrics({ registry, addOthers }: EtcdMetrics): Promise<string> {
  const own = (await registry.metrics()).replaceAll(SEVERAL_LABELS, sortLabels)
  return addOthers === undefined ? own : await addOthers(own)
}

/** Sorts labels by name with `le` last, like the Go client, because scripts match whole lines. */
function sortLabels(text: string): string {
  const labels = (text.match(LABEL) ?? []).toSorted()
  const isBound = (label: string): boolean => label.startsWith('le=')
  return [...labels.filter((label) => !isBound(label)), ...labels.filter(isBound)].join(',')
}
