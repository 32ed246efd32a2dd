/** The runner of a continuous backup in each member. */
import { type BackupOptions, prepareBackup, type RunningBackup } from '@coracle/backup'
import type { ClusterOptions } from '@coracle/cluster'
import type { EmbeddedServer } from '@coracle/etcd-api'
import { checkObject, checkString } from '@coracle/raft-core/checks'

type Server = Pick<EmbeddedServer, 'connect'>

/** Events go to the `log` of the member. `scratch` is its `location` by default. */
export interface EmbeddedBackupOptions extends Omit<BackupOptions, 'log'> {
  /** With authentication: a user with the role root. */
  readonly user?: { readonly name: string; readonly password: string } | undefined
}

/** Checks the options and reads the key before the member starts. */
export async function prepareRunner(
  backup: EmbeddedBackupOptions,
  { location, log }: Pick<ClusterOptions, 'log'> & { readonly location: string },
): Promise<(server: Server) => Pick<RunningBackup, 'close'>> {
  checkObject('backup', backup)
  const { user, scratch = location, ...options } = backup
  if (user !== undefined) {
    checkString('backup.user.name', user?.name)
    checkString('backup.user.password', user.password)
  }
  const start = await prepareBackup({ ...options, scratch, log })
  return (server) => {
    const client = server.connect({ user })
    const agent = start(client)
    return {
      async close() {
        // Without a quorum, the agent's last requests would block the server's drain until they time out.
        await using _ = client
        await agent.close()
      },
    }
  }
}
