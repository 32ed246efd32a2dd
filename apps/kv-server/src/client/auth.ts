/** `coracle auth`. */
import type { EtcdClient } from '@coracle/etcd-client'
import { toUnsigned } from '@coracle/etcd-protocol'
import { roleExists, rootRoleNotGranted } from '@coracle/etcd-protocol/errors'
import type { ClientCommand, CommandGroup } from './client-command.ts'
import { ignoring, isEtcdError } from './failure.ts'
import { print } from './output.ts'
import { respond } from './respond.ts'

const enable: ClientCommand = {
  description: 'Enables authentication. Create the root user first; it is granted the root role.',
  formats: [],
  async run({ etcd }) {
    try {
      await etcd.auth.enable()
    } catch (error) {
      if (!isEtcdError(error, rootRoleNotGranted)) throw error
      await grantRootRole(etcd)
      await etcd.auth.enable()
    }
    await print(['Authentication Enabled'])
  },
}

const disable: ClientCommand = {
  description: 'Disables authentication. Users and roles are kept.',
  formats: [],
  async run({ etcd }) {
    await etcd.auth.disable()
    await print(['Authentication Disabled'])
  },
}

const status: ClientCommand = {
  description: 'Shows whether authentication is enabled.',
  formats: ['json'],
  run: (context) =>
    respond(context, 'etcdserverpb.Auth/AuthStatus', {}, ({ enabled, authRevision }) => ({
      simple: [`Authentication Status: ${enabled}`, `AuthRevision: ${toUnsigned(authRevision)}`],
    })),
}

export const auth: CommandGroup = { commands: { enable, disable, status } }

async function grantRootRole(etcd: EtcdClient): Promise<void> {
  await etcd.roles.add('root').catch(ignoring(roleExists))
  await etcd.users.grantRole({ user: 'root', role: 'root' })
}
