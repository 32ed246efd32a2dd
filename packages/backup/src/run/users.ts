/**
 * Polls for changes to users and roles, which the watch API does not report. After a change, the
 * agent takes a snapshot, because only snapshots contain password hashes.
 */
import { createHash } from 'node:crypto'
import { Code } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { nullIf, type Source } from '../follow/source.ts'
import { fetchUsers } from '../follow/users.ts'

/** Returns a fingerprint of the users and roles. */
export async function fetchAuthFingerprint(source: Source, signal: AbortSignal): Promise<string> {
  const status = await source.client.raw
    .call('etcdserverpb.Auth/AuthStatus', {}, { signal })
    .catch(nullIf(Code.UNIMPLEMENTED))
  if (status !== null) return `${toSafeInteger(status.authRevision)} ${status.enabled}`
  // etcd 3.4 has no AuthStatus RPC, so hash the users and roles instead. The hash does not cover
  // passwords, so a password change is not backed up until the next snapshot.
  const users = Array.from(await fetchUsers(source, signal), (entry) => JSON.stringify(entry))
  return createHash('sha256').update(users.sort().join()).digest('base64url')
}
