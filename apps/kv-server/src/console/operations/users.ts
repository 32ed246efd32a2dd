import type { Grant } from '@coracle/console/api'
import type { Permission } from '@coracle/etcd-client'
import { formatKey } from './key-text.ts'
import type { Handlers } from './operation.ts'

/**
 * Creates the sign-in and permission handlers. `ownUser` is the user given on the `coracle console`
 * command line, if any.
 */
export function userOperations(ownUser: string | undefined): Handlers<'signIn' | 'grants'> {
  return {
    async signIn({ user: name, password }, { etcd, options }) {
      const { token } = await etcd.raw.call(
        'etcdserverpb.Auth/Authenticate',
        { name, password },
        options,
      )
      return { token }
    },
    async grants({ user }, { etcd, options }) {
      const name = user ?? ownUser
      if (name === undefined) return []
      const { roles } = await etcd.users.get(name, options)
      const all = await Promise.all(roles.map((role) => etcd.roles.get(role, options)))
      return all.flatMap(({ permissions }) => permissions.flatMap(toGrants))
    },
  }
}

function toGrants({ keys, access }: Permission): Grant[] {
  const text = (key: string | Uint8Array): string => formatKey(Buffer.from(key))
  if (access === 'write') return []
  if (typeof keys === 'string' || keys instanceof Uint8Array) return [{ key: text(keys) }]
  if ('prefix' in keys) return [{ prefix: text(keys.prefix) }]
  return [{ from: text(keys.from), to: keys.to && text(keys.to) }]
}
