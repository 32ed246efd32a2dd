import { lchown, lstat, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { ETCD_FINGERPRINT } from './etcd-data.ts'
import { MEMBER_FILES } from './identity.ts'

/** If root has created a member, gives its files to the owner of `model`, who is the user of the service. */
export async function copyOwnership(model: string, dataDir: string): Promise<void> {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = await stat(model)
  const give = async (path: string): Promise<void> => {
    if ((await lstat(path)).isDirectory())
      for (const name of await readdir(path)) await give(join(path, name))
    // Root may lack this right, in a container or on NFS. The files are still good, and a member that
    // cannot write them says what to do.
    await lchown(path, uid, gid).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPERM') throw error
    })
  }
  for (const name of await readdir(dataDir))
    if (name === ETCD_FINGERPRINT || MEMBER_FILES.includes(name)) await give(join(dataDir, name))
}
