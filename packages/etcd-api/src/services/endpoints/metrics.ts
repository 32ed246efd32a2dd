/** /metrics, in Prometheus's text format. */
import { sortAllLabels } from '@coracle/etcd-protocol/internal'
import type { EtcdMetrics } from '../options/metrics.ts'
import type { Endpoint } from './endpoint.ts'

export function metricsEndpoint(metrics: EtcdMetrics): Endpoint {
  return async () => ({
    status: 200,
    type: metrics.registry.contentType,
    body: await formatAllMetrics(metrics),
  })
}

/** Renders the `/metrics` response body. */
export async function formatAllMetrics({ registry, addOthers }: EtcdMetrics): Promise<string> {
  const own = sortAllLabels(await registry.metrics())
  return addOthers === undefined ? own : await addOthers(own)
}
