import type { Grant } from '@coracle/console/api'
import type { Keys, Permission } from '@coracle/etcd-client'
import { intervalOf } from '@coracle/etcd-client/internal'
import { NO_END } from './key-range.ts'
import { formatKey, parseKey } from './key-text.ts'
import type { Caller, Handlers } from './operation.ts'

/**
 * Creates the sign-in and permission handlers. `ownUser` is the user given on the `coracle console`
 * command line, if any.
 */
export function userOperations(
  ownUser: string | undefined,
): Handlers<'signIn' | 'grants' | 'mayWrite'> {
  return {
    async signIn({ user: name, password }, { etcd, options }) {
      const { token } = await etcd.raw.call(
        'etcdserverpb.Auth/Authenticate',
        { name, password },
        options,
      )
      return { token }
    },
    async grants({ user }, caller) {
      const name = user ?? ownUser
      if (name === undefined) return []
      const { roles } = await caller.etcd.users.get(name, caller.options)
      return (await fetchPermissions(roles, caller)).flatMap(toGrants)
    },
    async mayWrite({ user, key, prefix }, caller) {
      const name = user ?? ownUser
      if (name === undefined) return true
      const { roles } = await caller.etcd.users.get(name, caller.options)
      if (roles.includes('root')) return true
      const wanted = prefix === undefined ? key && parseKey(key) : { prefix: parseKey(prefix) }
      if (!wanted) return false
      return (await fetchPermissions(roles, caller)).some(
        ({ keys, access }) =>
          access !== 'read' && startsBeforeEnd(keys, wanted) && startsBeforeEnd(wanted, keys),
      )
    },
  }
}

async function fetchPermissions(
  roles: readonly string[],
  { etcd, options }: Caller,
): Promise<Permission[]> {
  const all = await Promise.all(roles.map((role) => etcd.roles.get(role, options)))
  return all.flatMap(({ permissions }) => permissions)
}

/** Whether the first range starts before the second range ends. */
function startsBeforeEnd(first: Keys, second: Keys): boolean {
  const [start, { key, range_end: end }] = [intervalOf(first).key, intervalOf(second)]
  if (end.length === 0) return Buffer.compare(start, key) <= 0
  return NO_END.equals(end) || Buffer.compare(start, end) < 0
}

function toGrants({ keys, access }: Permission): Grant[] {
  const text = (key: string | Uint8Array): string => formatKey(Buffer.from(key))
  if (access === 'write') return []
  if (typeof keys === 'string' || keys instanceof Uint8Array) return [{ key: text(keys) }]
  if ('prefix' in keys) return [{ prefix: text(keys.prefix) }]
  return [{ from: text(keys.from), to: keys.to && text(keys.to) }]
}
