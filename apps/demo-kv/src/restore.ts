import { INITIAL_MEMBERS, type LocalCluster } from '@coracle/demo-kit'

/** Starts a new cluster from a backup. The members' directories must be empty. */
export async function restoreCluster(cluster: LocalCluster, path: string): Promise<void> {
  const restore = { path, timeMs: Date.now() }
  for (const id of INITIAL_MEMBERS) {
    await cluster.start(id, { restore })
    console.log(`  ${id} restored ${path}`)
  }
}
