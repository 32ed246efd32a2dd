/**
 * Reads a cluster's users and roles. Passwords are not included, because the API does not expose
 * them.
 */
import { ROOT } from '@coracle/kv-state-machine/internal'
import type { Source } from './source.ts'
import { inParallel } from '../base/tasks.ts'

/**
 * Returns a map from each user to its roles, and from each role to its permissions. The values are
 * normalised strings, so they can be compared for equality.
 */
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
  // Skip the root role. It always has full access, and its permission list differs between etcd
  // versions.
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
