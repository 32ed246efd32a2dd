/** Launches three processes. The chat service itself is in member.ts. */
import { join } from 'node:path'
import {
  CURL,
  INITIAL_MEMBERS,
  KILL,
  launch,
  type LocalCluster,
  supervise,
} from '@coracle/demo-kit'
import { runScripted } from './scripted.ts'

await launch({
  name: 'rooms',
  scripted: 'create 200 rooms, kill, add, drain and refill processes, and verify every room',
  hasFixedStorage: true,
  member: join(import.meta.dirname, 'member.js'),
  async run(cluster) {
    await Promise.all(INITIAL_MEMBERS.map((id) => cluster.start(id)))
    await (cluster.flags.scripted ? runScripted : runInteractive)(cluster)
  },
})

async function runInteractive(cluster: LocalCluster): Promise<void> {
  const [first, second, third] = INITIAL_MEMBERS.map((id) => cluster.url(id))
  console.log(`
In another terminal, write to two new rooms, and read from another process:
  ${CURL} ${first}/rooms/lobby -d 'Hello'
  ${CURL} ${second}/rooms/night%20owls -d 'Anyone awake?'
  ${CURL} ${third}/rooms/lobby
  ${CURL} ${third}/rooms

Crash a process, and write again:
  ${KILL} ${cluster.processes.get('n1')?.pid}
  ${CURL} ${second}/rooms/lobby -d 'Still here'

Delete a room, and look at a process:
  ${CURL} -X DELETE ${second}/rooms/lobby
  ${CURL} ${third}/status

Press Ctrl-C to stop the cluster and delete its data.`)
  await Promise.all(INITIAL_MEMBERS.map((id) => supervise(cluster, id)))
}
