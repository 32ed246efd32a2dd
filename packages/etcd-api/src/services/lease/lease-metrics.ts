/** Lease metrics, updated at apply time so that all members report the same values. */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import type { Registry } from 'prom-client'
import type { LeaseService } from './lease-service.ts'
import { counter, gauge } from '../metrics/collect.ts'
import { doubling, histogram } from '../metrics/histograms.ts'

/** Starts collecting lease metrics. Returns a stop function. */
export function leaseMetrics(
  registry: Registry,
  stateMachine: KvStateMachine,
  { expiry }: Pick<LeaseService, 'expiry'>,
): () => void {
  const counts = { granted: 0, renewed: 0, revoked: 0 }
  const ttl = {
    name: 'etcd_debugging_lease_ttl_total',
    help: 'TTLs of granted leases, in seconds.',
  }
  const ttls = histogram(registry, ttl, doubling(1, 24))
  const stop = stateMachine.followLeases({
    renewed(lease, isNew) {
      counts[isNew ? 'granted' : 'renewed'] += 1
      if (isNew) ttls.observe(lease.ttl)
    },
    ended() {
      counts.revoked += 1
    },
    checkpointed() {},
    restored() {},
  })
  for (const name of ['granted', 'renewed', 'revoked'] as const)
    counter(
      registry,
      { name: `etcd_debugging_lease_${name}_total`, help: `Leases ${name}.` },
      () => counts[name],
    )
  const expired = {
    name: 'etcd_debugging_server_lease_expired_total',
    help: 'Expired leases that this member revoked as the leader.',
  }
  counter(registry, expired, () => expiry.expired)
  const lag = {
    name: 'coracle_lease_expiry_lag_seconds',
    help: 'How overdue the oldest expired lease is, on the leader.',
  }
  gauge(registry, lag, () => expiry.lagMs / 1_000)
  return stop
}
