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
 * The text of `/metrics`.
 *
 * @internal
 */
export async function formatAllMetrics({ registry, addOthers }: EtcdMetrics): Promise<string> {
  const own = (await registry.metrics()).replaceAll(SEVERAL_LABELS, sortLabels)
  return addOthers === undefined ? own : await addOthers(own)
}

/** As Go writes them, since scripts search for whole lines: by name, and the bound of a bucket last. */
function sortLabels(text: string): string {
  const labels = (text.match(LABEL) ?? []).toSorted()
  const isBound = (label: string): boolean => label.startsWith('le=')
  return [...labels.filter((label) => !isBound(label)), ...labels.filter(isBound)].join(',')
}
