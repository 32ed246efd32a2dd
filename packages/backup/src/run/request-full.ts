/** On-demand full backups. */
import { setTimeout } from 'node:timers/promises'
import { coordination } from '@coracle/coordination'
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import { checkMethods, checkObject, checkOptionNames } from '@coracle/raft-core/checks'
import { AbortScope } from '@coracle/raft-core/internal'
import { BackupError } from '../base/error.ts'
import { fetchStatus } from './status.ts'

/** Clients write to this key to request a full backup. */
export const FULL_REQUEST_KEY: Buffer = Buffer.from(`${BACKUP_KEYS.prefix}full`)

const POLL_MS = 200

/**
 * Requests a full backup and waits until it is saved. Returns the backup's revision.
 *
 * Rejects with `UNAVAILABLE` if no healthy backup agent is running. The request stays pending, and
 * is handled when an agent becomes available.
 *
 * @example
 * const { revision } = await requestFullBackup(etcd)
 */
export async function requestFullBackup(
  client: EtcdClient,
  options: Pick<CallOptions, 'signal'> = {},
): Promise<{ readonly revision: number }> {
  checkMethods('client', client, ['txn', 'put'])
  checkObject('options', options)
  checkOptionNames('requestFullBackup', options, ['signal'])
  const { signal } = options
  const { leader } = coordination(client, { prefix: BACKUP_KEYS.prefix })
  const { revision } = await client.put(FULL_REQUEST_KEY, '', { signal })
  for (;;) {
    using scope = new AbortScope(signal)
    await setTimeout(POLL_MS, undefined, { signal: scope.signal })
    const { status } = await fetchStatus(client, { signal })
    if (status !== null && status.fullRevision >= revision) return { revision: status.fullRevision }
    const active = await leader(BACKUP_KEYS.election, signal && { signal })
    if (active !== null && active.token !== status?.failingAgent) continue
    const reason = active === null ? 'no backup agent is running' : status?.problem
    throw new BackupError(
      'UNAVAILABLE',
      `no full backup has been taken yet: ${reason}. The request remains pending`,
    )
  }
}
