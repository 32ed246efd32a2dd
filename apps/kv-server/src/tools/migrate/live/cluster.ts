/** A connection to the source or target cluster of a migration. */
import { ANY_KEY, nullIf } from '@coracle/backup/internal'
import { Code, type EtcdClient, etcdClient } from '@coracle/etcd-client'
import type { Access } from '../operator/access.ts'

export interface Cluster extends AsyncDisposable {
  readonly client: EtcdClient
  readonly id: bigint
  /** The client URLs of all members. */
  readonly urls: readonly string[]
}

/** Connects to a cluster. Rejects with a ClientError if no member responds. */
export async function connect(access: Access): Promise<Cluster> {
  const client = etcdClient({ ...access, metadata: { 'coracle-migration': 'true' } })
  try {
    const { clusterId: id, members } = await client.members.list({ waitForReady: false })
    const urls = members.flatMap(({ clientUrls }) => clientUrls).sort()
    return { client, id, urls, [Symbol.asyncDispose]: () => client.close() }
  } catch (error) {
    await client.close()
    throw error
  }
}

/**
 * Finds the oldest revision between `from` and `to` that is not compacted. Uses binary search,
 * because etcd has no cheap way to query the compaction revision.
 */
export async function findOldestRevision(
  { client }: Cluster,
  { from, to }: { readonly from: number; readonly to: number },
): Promise<number> {
  let [low, high] = [from, to]
  for (let revision = low; low < high; revision = low + Math.floor((high - low) / 2)) {
    const request = { key: ANY_KEY, count_only: true, revision }
    const found = await client.raw
      .call('etcdserverpb.KV/Range', request)
      .catch(nullIf(Code.OUT_OF_RANGE))
    if (found === null) low = revision + 1
    else high = revision
  }
  return low
}

/** Returns the smallest key greater than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, ANY_KEY])
}
