/**
 * Compacts the source cluster far more often than Kubernetes does. Never compacts revisions that
 * have not yet been copied to the target cluster.
 */
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { type Clients, PROBE, revisionOf } from './checks.ts'
import { repeat } from './repeat.ts'

export function compactBehind({ old, next }: Clients, pauseMs: number): AsyncDisposable {
  let revision = 1
  return repeat(pauseMs, async () => {
    const earlier = revision
    revision = await revisionOf(next)
    // Wait for physical compaction. On a large store, compactions would otherwise queue up.
    await old.compact(earlier, { physical: true })
  })
}

export async function hasCompacted(client: EtcdClient, revision: number): Promise<boolean> {
  try {
    await client.get(PROBE, { revision })
    return false
  } catch (error) {
    if (error instanceof ClientError && error.code === Code.OUT_OF_RANGE) return true
    throw error
  }
}
