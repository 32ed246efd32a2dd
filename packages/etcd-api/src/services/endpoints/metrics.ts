/** /metrics, in Prometheus's text format. */
import type { Registry } from 'prom-client'
import type { Endpoint } from './endpoint.ts'

const LABEL = /\w+="(?:[^"\\]|\\.)*"/g
const SEVERAL_LABELS = /(?<=^\w+\{).*",.*(?=\} \S+$)/gm

export function metricsEndpoint(registry: Registry): Endpoint {
  return async () => ({
    status: 200,
    type: registry.contentType,
    body: (await registry.metrics()).replaceAll(SEVERAL_LABELS, sortLabels),
  })
}

/** As Go writes them, since scripts search for whole lines: by name, and the bound of a bucket last. */
function sortLabels(text: string): string {
  const labels = (text.match(LABEL) ?? []).toSorted()
  const isBound = (label: string): boolean => label.startsWith('le=')
  return [...labels.filter((label) => !isBound(label)), ...labels.filter(isBound)].join(',')
}
