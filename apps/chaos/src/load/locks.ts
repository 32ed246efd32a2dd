/** Checks mutual exclusion between clients that contend for a lock. */
import { setTimeout } from 'node:timers/promises'
import { fromBigInt } from '@coracle/etcd-protocol'
import type { Cluster } from '../cluster.ts'
import type { Report } from '../report.ts'
import { backOff } from './back-off.ts'
import { newExclusionChecker } from './exclusion.ts'

const CONTENDERS = 3
const TTL_SECONDS = 5
const NAME = new TextEncoder().encode('lock')

export async function contendForLock(
  cluster: Cluster,
  report: Report,
  signal: AbortSignal,
): Promise<void> {
  const recordPeriod = newExclusionChecker(report)

  const lockOnce = async (contender: number): Promise<void> => {
    const sentAt = performance.now()
    const { id: lease } = await cluster.anyClient().leases.grant(TTL_SECONDS)
    const expiresAt = sentAt + TTL_SECONDS * 1_000
    try {
      const wait = { timeoutMs: TTL_SECONDS * 1_000 }
      const { key } = await cluster
        .anyClient()
        .raw.call('v3lockpb.Lock/Lock', { name: NAME, lease: fromBigInt(lease) }, wait)
      const from = performance.now()
      const holder = `contender ${contender}`
      if (from >= expiresAt) return recordPeriod(holder, { from, until: from })
      report.count('locks acquired')
      await setTimeout(Math.min(Math.random() * 200, expiresAt - from))
      // End the period first, because another client may acquire the lock before Unlock returns.
      recordPeriod(holder, { from, until: Math.min(performance.now(), expiresAt) })
      await cluster.anyClient().raw.call('v3lockpb.Lock/Unlock', { key })
    } finally {
      await cluster.anyClient().leases.revoke(lease).catch(backOff)
    }
  }

  const contenders = Array.from({ length: CONTENDERS }, async (_, contender) => {
    while (!signal.aborted) await lockOnce(contender).catch(backOff)
  })
  await Promise.all(contenders)
}
