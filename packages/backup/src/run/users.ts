/** No watch tells of users and roles, and only a snapshot has their passwords. */
import { createHash } from 'node:crypto'
import { Code } from '@coracle/etcd-client'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { nullIf, type Source } from '../follow/source.ts'
import { fetchUsers } from '../follow/users.ts'

/** A text that changes when users or roles do. */
export async function fetchUsersMark(source: Source, signal: AbortSignal): Promise<string> {
  const status = await source.client.raw
    .call('etcdserverpb.Auth/AuthStatus', {}, { signal })
    .catch(nullIf(Code.UNIMPLEMENTED))
  if (status !== null) return `${toSafeInteger(status.authRevision)} ${status.enabled}`
  // etcd 3.4 lacks that call. There, a new password waits for the next snapshot.
  const users = Array.from(await fetchUsers(source, signal), (entry) => JSON.stringify(entry))
  return createHash('sha256').update(users.sort().join()).digest('base64url')
}
