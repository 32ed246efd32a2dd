import type { Transport } from '../../contracts/transport.ts'
import { type Metric, metricsFrom } from './metric.ts'

/** The gauge has no sample if the transport has no certificate. */
export function certificateMetrics(transport: Transport): readonly Metric[] {
  return metricsFrom('coracle_raft', [
    [
      'certificate_expiry_seconds',
      "Time until the transport's certificate or one of its issuers expires.",
      transport.certificateExpirySeconds?.() ?? [],
    ],
  ])
}
