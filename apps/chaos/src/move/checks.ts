/** Compares the clusters through the client API, independently of `coracle migrate`. */
import { createHash } from 'node:crypto'
import type { EtcdClient } from '@coracle/etcd-client'
import { Violation } from '../report.ts'

export interface Clients {
  readonly old: EtcdClient
  readonly next: EtcdClient
}

/** Key used to measure write downtime. Its value differs between the clusters. */
export const PROBE = 'probe'

export async function revisionOf(client: EtcdClient): Promise<number> {
  return (await client.range(PROBE)).revision
}

/**
 * Checks that both clusters have the same keys, revisions and leases, and returns a summary of the
 * data.
 */
export async function checkEqual({ old, next }: Clients): Promise<string> {
  const [original, copy] = await Promise.all([contentOf(old), contentOf(next)])
  if (original !== copy)
    throw new Violation('the clusters are equal', `old: ${original}; new: ${copy}`)
  return copy
}

async function contentOf(client: EtcdClient): Promise<string> {
  const hash = createHash('sha256')
  let keys = 0
  for await (const { pairs } of client.pages({ prefix: '' }, { pageSize: 50_000 }))
    for (const { keyText, value, createRevision, modRevision, version, lease } of pairs) {
      if (keyText === PROBE) continue
      hash.update([keyText, createRevision, modRevision, version, lease].join()).update(value)
      keys += 1
    }
  const leases = BigInt64Array.from(await client.leases.list()).sort()
  return `${keys} keys and ${leases.length} leases (${hash.update(leases).digest('hex').slice(0, 12)})`
}
