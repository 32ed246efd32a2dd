/** Launches three members. The store itself is in member.ts. */
import { join, resolve } from 'node:path'
import { type Flags, INITIAL_MEMBERS, launch } from '@coracle/demo-kit'
import { runInteractive } from './interactive.ts'
import { restoreCluster } from './restore.ts'
import { runScripted } from './scripted.ts'

await launch({
  name: 'kv',
  scripted: 'show failover, snapshots, membership changes and a restore',
  files: { restore: 'start from a backup that GET /backup returned' },
  member: join(import.meta.dirname, 'member.js'),
  async run(cluster) {
    const { restore } = cluster.flags as Flags & { readonly restore?: string }
    if (restore === undefined) await Promise.all(INITIAL_MEMBERS.map((id) => cluster.start(id)))
    // The script runs in the root of the workspace, not where it was called.
    else await restoreCluster(cluster, resolve(process.env['INIT_CWD'] ?? '', restore))
    await (cluster.flags.scripted ? runScripted : runInteractive)(cluster)
  },
})
