import { lchown, lstat, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { ETCD_FINGERPRINT } from './etcd-data.ts'
import { MEMBER_FILES } from './identity.ts'

/**
 * When running as root, gives the member's files the same owner as the path `model`, so that the
 * service account can access them.
 */
export async function copyOwnership(model: string, dataDir: string): Promise<void> {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = await stat(model)
  const give = async (path: string): Promise<void> => {
    if ((await lstat(path)).isDirectory())
      for (const name of await readdir(path)) await give(join(path, name))
    // Even root may get EPERM in a container or on NFS. The files are still valid, and the member
    // reports any permission problem at startup.
    await lchown(path, uid, gid).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPERM') throw error
    })
  }
  for (const name of await readdir(dataDir))
    if (name === ETCD_FINGERPRINT || MEMBER_FILES.includes(name)) await give(join(dataDir, name))
}
