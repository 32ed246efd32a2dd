/** The default mode: prints commands to try, and restarts crashed members. */
import { setTimeout as sleep } from 'node:timers/promises'
import { INITIAL_MEMBERS, type LocalCluster } from './cluster.ts'
import { isDurable } from './layers.ts'

const RESTART_SECONDS = 5

export async function runInteractive(cluster: LocalCluster): Promise<void> {
  const { id: leader } = await cluster.findLeader()
  const [first, second] = INITIAL_MEMBERS.filter((id) => id !== leader).map((id) => cluster.url(id))
  for (const [id, { pid }] of cluster.processes)
    console.log(`  ${id} listens on ${cluster.url(id)} (pid ${pid})`)
  console.log(`
In another terminal, write through one follower and read from the other:
  curl -X PUT ${first}/kv/greeting -d hello
  curl ${second}/kv/greeting

Compare and swap, write a key that expires in 10 seconds, and list all keys:
  curl -X PUT '${first}/kv/greeting?expect=hello' -d hi
  curl -X PUT '${first}/kv/session?ttl=10' -d active
  curl ${second}/kv

Crash the leader, and read again:
  kill -9 ${cluster.processes.get(leader)?.pid}
  curl ${first}/kv/greeting
  curl ${first}/status

Watch for changes:
  curl -N ${second}/watch

Press Ctrl-C to stop the cluster and delete its data.`)
  await Promise.all(INITIAL_MEMBERS.map((id) => supervise(cluster, id)))
}

async function supervise(cluster: LocalCluster, id: string): Promise<void> {
  const { signal, flags } = cluster
  for (;;) {
    const code = await cluster.exited(id)
    if (signal.aborted) return
    if (code === 0) return console.log(`  ${id} shut down`)
    if (code !== null) throw new Error(`${id} failed with exit code ${code}`)
    if (!isDurable(flags.storage))
      return console.log(`  ${id} crashed, and cannot restart because its storage is lost`)
    console.log(`  ${id} crashed, and restarts in ${RESTART_SECONDS} seconds`)
    await sleep(RESTART_SECONDS * 1_000, null, { signal })
    await cluster.start(id)
    console.log(`  ${id} restarted (pid ${cluster.processes.get(id)?.pid})`)
  }
}
