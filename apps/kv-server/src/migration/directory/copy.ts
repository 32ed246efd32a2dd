/** Creates the data directory of a member from the data of a running cluster. */
import { open, rm } from 'node:fs/promises'
import { toSafeInteger } from '@coracle/etcd-api/protocol'
import { type MemberFlags, newMemberOf } from '../../snapshots/member-flags.ts'
import { restoreSnapshot } from '../../snapshots/restore.ts'
import { progressBar } from '../../status-line.ts'
import { type Access, connect } from '../cluster.ts'

/** Takes a snapshot of a running cluster, and restores it. */
export async function copyCluster(from: Access, flags: MemberFlags): Promise<void> {
  const { text, ...member } = newMemberOf(flags)
  const { dataDir } = member
  const file = `${dataDir}.snapshot`
  try {
    await saveSnapshot(from, file)
    const revision = await restoreSnapshot(file, {
      ...member,
      bumpRevision: 0,
      skipHashCheck: false,
    })
    say(`copied the cluster: data-dir ${dataDir}, ${text}, revision ${revision}
Start the member, then \`coracle migrate --from ... --to ...\` follows the old cluster until clients move.`)
  } finally {
    await rm(file, { force: true })
  }
}

async function saveSnapshot(from: Access, path: string): Promise<void> {
  using connection = await connect(from)
  await using file = await open(path, 'w', 0o600)
  using bar = progressBar(process.stderr)
  let count: ((bytes: number) => void) | null = null
  for await (const { blob, remaining_bytes: left } of connection.snapshot()) {
    count ??= bar.begin('copying', blob.length + toSafeInteger(left))
    count(blob.length)
    await file.write(blob)
  }
}

function say(text: string): void {
  process.stderr.write(`${text}\n`)
}
