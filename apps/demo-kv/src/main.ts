/** Launches three members. The store itself is in member.ts. */
import { join } from 'node:path'
import { INITIAL_MEMBERS, launch } from '@coracle/demo-kit'
import { runInteractive } from './interactive.ts'
import { runScripted } from './scripted.ts'

await launch({
  name: 'kv',
  scripted: 'show failover, snapshots and membership changes',
  member: join(import.meta.dirname, 'member.js'),
  async run(cluster) {
    await Promise.all(INITIAL_MEMBERS.map((id) => cluster.start(id)))
    await (cluster.flags.scripted ? runScripted : runInteractive)(cluster)
  },
})
