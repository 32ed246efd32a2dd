/** The replication source cluster. */
import type { EtcdClient } from '@coracle/etcd-client'
import { hasCode } from '@coracle/etcd-client/internal'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import type { Clock } from '../base/clock.ts'

export interface Source {
  readonly client: EtcdClient
  /** Default: the system clock. */
  readonly clock?: Clock
  /** Maximum size of a batch of revisions. Default: 1 MiB. */
  readonly batchBytes?: number
}

/** The lowest possible key. As a range end, it means no upper bound. */
export const ANY_KEY: Uint8Array = Uint8Array.of(0)

/**
 * Returns the cluster's current revision. The read is linearizable, so the connected member is up
 * to date afterwards.
 */
export async function fetchRevision({ client }: Source, signal?: AbortSignal): Promise<number> {
  // Only the response header is needed. Use the backup status key, so that the admin console
  // attributes the request to backups.
  const request = { key: Buffer.from(BACKUP_KEYS.status), count_only: true }
  const { header } = await client.raw.call('etcdserverpb.KV/Range', request, { signal })
  return toSafeInteger(header?.revision)
}

/** Creates a `catch` handler that maps the given error codes to null. */
export function nullIf(...codes: readonly number[]): (error: unknown) => null {
  return (error) => {
    if (hasCode(error, ...codes)) return null
    throw error
  }
}
