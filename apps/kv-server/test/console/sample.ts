/** Sample keys and traffic that simulate a small platform. */
import { setTimeout } from 'node:timers/promises'
import type { EtcdClient } from '@coracle/etcd-client'
import { concurrently } from '@coracle/tooling-test-support'

const APPS = ['checkout', 'search', 'payments', 'catalog', 'mailer']
const KINDS = [
  ['pods', 900, 5_000],
  ['events', 2_400, 700],
  ['configmaps', 140, 14_000],
  ['secrets', 210, 4_000],
  ['deployments', 160, 3_500],
  ['services', 120, 1_200],
  ['leases', 40, 500],
] as const

function keyOf(kind: string, i: number): string {
  return `/registry/${kind}/${i % 4 === 0 ? 'staging' : 'production'}/${APPS[i % APPS.length]}-${(50_000 + i * 7_919).toString(36)}`
}

/** Writes about 4,000 sample keys, multiplied by `scale`. */
export async function writeSample(etcd: EtcdClient, scale: number): Promise<void> {
  for (const [kind, count, bytes] of KINDS)
    await concurrently(count * scale, 64, (i) =>
      etcd.put(keyOf(kind, i), Buffer.alloc(bytes, `k8s\0\n\x02v1\x12${kind}`)),
    )
  for (const replicas of [2, 3, 6, 12])
    for (const app of APPS) {
      const database = { host: `${app}-db.internal`, port: 5432, poolSize: 20 }
      await etcd.put(
        `/config/${app}/settings`,
        JSON.stringify({
          image: `shop/${app}:2.${replicas}.0`,
          replicas,
          database,
          regions: ['eu-west', 'us-east'],
          tracing: replicas > 3,
        }),
      )
      await etcd.put(`/config/${app}/log-level`, 'info')
    }
  for (const [i, app] of APPS.entries()) {
    const lease = await etcd.leases.grant(600 * (i + 1))
    await etcd.put(`/services/${app}/10.0.4.${17 + i}`, '{"port":8080}', { lease })
    await etcd.put(
      `/locks/${i < 3 ? 'scheduler' : 'nightly-report'}/${lease.id.toString(16)}`,
      `worker-${i + 1}`,
      { lease },
    )
  }
  await etcd.delete({ prefix: '/config/mailer/' })
}

/** Generates a fluctuating read and write load until the signal is aborted. */
export async function sendRequests(etcd: EtcdClient, signal: AbortSignal): Promise<void> {
  for (let round = 0; !signal.aborted; round++) {
    await Promise.all([
      concurrently(12 + 4 * Math.sin(round / 70) + 2 * Math.sin(round / 23), 8, (i) =>
        etcd.get(keyOf(i % 3 ? 'pods' : 'services', i)),
      ),
      concurrently(4 + 2 * Math.cos(round / 45), 8, (i) =>
        etcd.put(keyOf(i % 3 ? 'leases' : 'pods', round % 40), Buffer.alloc(i % 3 ? 500 : 5_000)),
      ),
      setTimeout(100),
    ])
  }
}
