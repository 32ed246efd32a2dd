import { setTimeout as sleep } from 'node:timers/promises'
import type { LocalCluster } from './cluster.ts'
import { isDurable } from './layers.ts'
import { wasKilled } from './shell.ts'

const RESTART_SECONDS = 5

/** Restarts the member whenever it is killed. */
export async function supervise(cluster: LocalCluster, id: string): Promise<void> {
  const { signal, flags } = cluster
  for (;;) {
    const code = await cluster.exited(id)
    if (signal.aborted) return
    if (code === 0) return console.log(`  ${id} shut down`)
    if (!wasKilled(code)) throw new Error(`${id} failed with exit code ${code}`)
    if (!isDurable(flags.storage))
      return console.log(`  ${id} crashed, and cannot restart because its storage is lost`)
    console.log(`  ${id} crashed, and restarts in ${RESTART_SECONDS} seconds`)
    await sleep(RESTART_SECONDS * 1_000, null, { signal })
    await cluster.start(id)
    console.log(`  ${id} restarted (pid ${cluster.processes.get(id)?.pid})`)
  }
}
