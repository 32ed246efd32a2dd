/** The default mode: prints commands to try, and restarts crashed members. */
import { CURL, INITIAL_MEMBERS, KILL, type LocalCluster, supervise } from '@coracle/demo-kit'

export async function runInteractive(cluster: LocalCluster): Promise<void> {
  const { id: leader } = await cluster.findLeader()
  const [first, second] = INITIAL_MEMBERS.filter((id) => id !== leader).map((id) => cluster.url(id))
  for (const [id, { pid }] of cluster.processes)
    console.log(`  ${id} listens on ${cluster.url(id)} (pid ${pid})`)
  console.log(`
In another terminal, write through one follower and read from the other:
  ${CURL} -X PUT ${first}/kv/greeting -d hello
  ${CURL} ${second}/kv/greeting

Compare and swap, write a key that expires in 10 seconds, and list all keys:
  ${CURL} -X PUT '${first}/kv/greeting?expect=hello' -d hi
  ${CURL} -X PUT '${first}/kv/session?ttl=10' -d active
  ${CURL} ${second}/kv

Count a visit through each follower:
  ${CURL} -X POST '${first}/kv/visits?add=1'
  ${CURL} -X POST '${second}/kv/visits?add=1'

Crash the leader, and read again:
  ${KILL} ${cluster.processes.get(leader)?.pid}
  ${CURL} ${first}/kv/greeting
  ${CURL} ${first}/status
  ${CURL} ${first}/metrics

Save a backup, from which a later run can start with --restore kv.backup:
  ${CURL} -f -o kv.backup ${second}/backup

Watch for changes:
  ${CURL} -N ${second}/watch

Press Ctrl-C to stop the cluster and delete its data.`)
  await Promise.all(INITIAL_MEMBERS.map((id) => supervise(cluster, id)))
}
