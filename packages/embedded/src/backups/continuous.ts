/** Runs a continuous backup agent in each member. */
import type { BackupOptions, RunningBackup } from '@coracle/backup'
import { prepareBackup } from '@coracle/backup/internal'
import type { ClusterOptions } from '@coracle/cluster'
import type { EmbeddedServer } from '@coracle/etcd-api'
import { checkObject, checkOptionNames, checkString } from '@coracle/raft-core/checks'
import { copyOptions } from '@coracle/raft-core/internal'

const OPTIONS = [
  'to',
  'keepMs',
  'intervalMs',
  'fullIntervalMs',
  'verifyIntervalMs',
  'keyFile',
  'scratch',
  'env',
  'platform',
  'user',
] as const

type Server = Pick<EmbeddedServer, 'connect'>

/**
 * Continuous backup options. Backup events go to the member's `log`, and `scratch` defaults to its
 * `location`.
 */
export interface EmbeddedBackupOptions extends Omit<BackupOptions, 'log'> {
  /** Credentials of a user with the root role. Required if authentication is enabled. */
  readonly user?: { readonly name: string; readonly password: string } | undefined
}

/** Validates the options and loads the encryption key before the member starts. */
export async function prepareBackupAgent(
  backup: EmbeddedBackupOptions,
  { location, log }: Pick<ClusterOptions, 'log'> & { readonly location: string },
): Promise<(server: Server) => Pick<RunningBackup, 'close'>> {
  checkObject('backup', backup)
  const { user, scratch = location, ...options } = copyOptions(backup, OPTIONS)
  if (user !== undefined) {
    checkOptionNames('backup.user', user, ['name', 'password'])
    checkString('backup.user.name', user?.name)
    checkString('backup.user.password', user.password)
  }
  const start = await prepareBackup({ ...options, scratch, log })
  return (server) => {
    const client = server.connect({ user })
    const agent = start(client)
    return {
      async close() {
        // Close the client too. Without a quorum, its pending requests would block server shutdown
        // until they time out.
        await using _ = client
        await agent.close()
      },
    }
  }
}
