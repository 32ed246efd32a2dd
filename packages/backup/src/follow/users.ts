/** Users and roles, to tell whether they differ. Passwords cannot be read. */
import { ROOT } from '@coracle/kv-state-machine'
import type { Source } from './source.ts'
import { inParallel } from './tasks.ts'

/** The roles of each user, and the permissions of each role, as texts. */
export async function fetchUsers({
  client: { raw },
}: Source): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>()
  await inParallel((await raw.call('etcdserverpb.Auth/UserList', {})).users, async (name) => {
    const { roles } = await raw.call('etcdserverpb.Auth/UserGet', { name })
    found.set(`user ${name}`, roles.toSorted().join())
  })
  const { roles: names } = await raw.call('etcdserverpb.Auth/RoleList', {})
  // The role root has all permissions, and versions of etcd list them differently.
  const limited = names.filter((role) => role !== ROOT)
  await inParallel(limited, async (role) => {
    const { perm } = await raw.call('etcdserverpb.Auth/RoleGet', { role })
    const permissions = perm.map(({ permType, key, range_end: end }) =>
      [permType, Buffer.from(key).toString('hex'), Buffer.from(end).toString('hex')].join(),
    )
    found.set(`role ${role}`, permissions.toSorted().join(' '))
  })
  return found
}
