/** Reads users and roles for comparison. The API does not expose passwords. */
import { ROOT } from '@coracle/kv-state-machine'
import type { Source } from './source.ts'
import { inParallel } from '../base/tasks.ts'

/** Returns each user's roles and each role's permissions as comparable strings. */
export async function fetchUsers(
  { client: { raw } }: Source,
  signal?: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>()
  const { users } = await raw.call('etcdserverpb.Auth/UserList', {}, { signal })
  await inParallel(users, async (name) => {
    const { roles } = await raw.call('etcdserverpb.Auth/UserGet', { name }, { signal })
    found.set(`user ${name}`, roles.toSorted().join())
  })
  const { roles: names } = await raw.call('etcdserverpb.Auth/RoleList', {}, { signal })
  // Skip the root role: it has all permissions, and etcd versions list them differently.
  const limited = names.filter((role) => role !== ROOT)
  await inParallel(limited, async (role) => {
    const { perm } = await raw.call('etcdserverpb.Auth/RoleGet', { role }, { signal })
    const permissions = perm.map(({ permType, key, range_end: end }) =>
      [permType, Buffer.from(key).toString('hex'), Buffer.from(end).toString('hex')].join(),
    )
    found.set(`role ${role}`, permissions.toSorted().join(' '))
  })
  return found
}
