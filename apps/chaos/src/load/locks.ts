/** Checks mutual exclusion between clients that contend for a lock. */
import { setTimeout } from 'node:timers/promises'
import { fromBigInt } from '@coracle/etcd-protocol'
import type { Cluster } from '../cluster.ts'
import type { Report } from '../report.ts'
import { backOff } from './back-off.ts'

const CONTENDERS = 3
const TTL_SECONDS = 5
const NAME = new TextEncoder().encode('lock')

/** The lock holder and the earliest time its lease can expire. */
interface Holder {
  readonly contender: number
  readonly until: number
}

export async function contendForLock(
  cluster: Cluster,
  report: Report,
  signal: AbortSignal,
): Promise<void> {
  let holder: Holder | null = null

  const lockOnce = async (contender: number): Promise<void> => {
    const sentAt = performance.now()
    const { id: lease } = await cluster.anyClient().leases.grant(TTL_SECONDS)
    const until = sentAt + TTL_SECONDS * 1_000
    try {
      const wait = { timeoutMs: TTL_SECONDS * 1_000 }
      const { key } = await cluster
        .anyClient()
        .raw.call('v3lockpb.Lock/Lock', { name: NAME, lease: fromBigInt(lease) }, wait)
      const now = performance.now()
      if (holder !== null && now < holder.until) {
        const details = `contender ${contender} acquired it while contender ${holder.contender} held it`
        report.violation('mutual exclusion', details)
      }
      if (now >= until) return
      report.count('locks acquired')
      const mine = { contender, until }
      holder = mine
      await setTimeout(Math.min(Math.random() * 200, until - now))
      // Clear the holder first, because another client may acquire the lock before Unlock returns.
      if (holder === mine) holder = null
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
