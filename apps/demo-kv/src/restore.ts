import { INITIAL_MEMBERS, type LocalCluster } from '@coracle/demo-kit'

/** Starts a new cluster from a backup. The members' directories must be empty. */
export async function restoreCluster(cluster: LocalCluster, path: string): Promise<void> {
  await cluster.start('n1', { isRestored: true, restoreFrom: path })
  console.log(`  n1 restored ${path}`)
  for (const id of INITIAL_MEMBERS.slice(1)) await cluster.addMember(id, { isRestored: true })
}
