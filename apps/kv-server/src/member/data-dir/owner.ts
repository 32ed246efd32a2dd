import { lchown, lstat, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { ETCD_FINGERPRINT } from './etcd-data.ts'
import { MEMBER_FILES } from './identity.ts'

/**
 * When running as root, copies the owner of the reference path `model` to the member's files, like
 * `chown --reference`. Otherwise the service account could not access them.
 */
export async function copyOwnership(model: string, dataDir: string): Promise<void> {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = await stat(model)
  const give = async (path: string): Promise<void> => {
    if ((await lstat(path)).isDirectory())
      for (const name of await readdir(path)) await give(join(path, name))
    // Ignore EPERM, which even root can get in a container or on NFS. If the ownership is wrong,
    // the server reports it at startup.
    await lchown(path, uid, gid).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPERM') throw error
    })
  }
  for (const name of await readdir(dataDir))
    if (name === ETCD_FINGERPRINT || MEMBER_FILES.includes(name)) await give(join(dataDir, name))
}
