/** Creates a member's data directory from a running cluster. */
import { open } from 'node:fs/promises'
import { toSafeInteger } from '@coracle/etcd-protocol'
import { progressBar } from '../../../base/terminal/status-line.ts'
import { findCurrentMember } from '../../../client/current-member.ts'
import { type MemberFlags, resolveNewMember } from '../../snapshot/member-flags.ts'
import { restoreSnapshot } from '../../snapshot/restore.ts'
import type { Access } from '../operator/access.ts'
import { say } from '../operator/say.ts'

/** Takes a snapshot of a running cluster and restores it to a new data directory. */
export async function copyCluster(from: Access, flags: MemberFlags): Promise<void> {
  const { text, migration = 'copied', ...member } = resolveNewMember(flags)
  const { dataDir } = member
  const revision = await restoreSnapshot((path) => saveSnapshot(from, path), {
    ...member,
    migration,
    bumpRevision: 0,
    skipHashCheck: false,
  })
  say(`copied the cluster: data-dir ${dataDir}, ${text}, revision ${revision}
Start the member, then run \`coracle migrate --from ... --to ...\` to replicate new writes until clients move.`)
}

async function saveSnapshot(from: Access, path: string): Promise<void> {
  await using client = await findCurrentMember({ ...from, waitForReady: false })
  await using file = await open(path, 'w', 0o600)
  using bar = progressBar(process.stderr)
  let count: ((bytes: number) => void) | null = null
  for await (const { blob, remaining_bytes: left } of client.raw.stream(
    'etcdserverpb.Maintenance/Snapshot',
  )) {
    count ??= bar.begin('copying', blob.length + toSafeInteger(left))
    count(blob.length)
    await file.appendFile(blob)
  }
}
