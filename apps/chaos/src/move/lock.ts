/**
 * Checks mutual exclusion between a lock holder on the source cluster and a contender on the target
 * cluster.
 */
import type { EtcdClient } from '@coracle/etcd-client'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import { repeat } from './repeat.ts'

const KEY = 'lock'

export interface HeldLock extends AsyncDisposable {
  /** Keeps trying to acquire the lock until disposed. */
  contendAt(client: EtcdClient): AsyncDisposable
  /**
   * Waits for the contender to acquire the lock. Rejects on timeout or if mutual exclusion was
   * violated.
   */
  handedOver(): Promise<void>
}

export async function holdLock(old: EtcdClient, ttl: number): Promise<HeldLock> {
  const lease = await old.leases.grant(ttl)
  await old.put(KEY, 'holder', { lease })
  let heldUntil = 0
  let takenAt = Infinity
  const holder = repeat(500, async () => {
    const sentAt = performance.now()
    heldUntil = sentAt + 1_000 * (await old.leases.renew(lease))
  })
  return {
    ...holder,
    contendAt: (client) =>
      repeat(250, async () => {
        if ((await client.get(KEY)) !== null) return
        await client.put(KEY, 'contender')
        takenAt = performance.now()
      }),
    async handedOver() {
      const finishedAt = performance.now()
      await until('the contender has the lock', () => Promise.resolve(takenAt < Infinity))
      if (takenAt < heldUntil)
        throw new Violation(
          'a lock has one holder',
          `it had two for ${Math.ceil(heldUntil - takenAt)} ms`,
        )
      if (takenAt < finishedAt)
        throw new Error('the holder lost the lock at the old cluster, so the run proves nothing')
    },
  }
}
