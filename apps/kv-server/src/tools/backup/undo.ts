/**
 * Helps the user undo an in-place restore. Undoing is possible only if the cluster's state just
 * before the restore was backed up.
 */
import { setTimeout } from 'node:timers/promises'
import { listBackups, type SourceOptions } from '@coracle/backup'
import type { EtcdClient } from '@coracle/etcd-client'
import { describeFailure } from '../../client/failure.ts'
import { fetchBackup } from '../../console/health/backup.ts'

/** How long to wait for the backup agent: three times the default backup interval. */
const WAIT_MS = 15_000
const POLL_MS = 100

/**
 * Waits for the backup agent to save a revision. Returns false if the agent is down, failing or too
 * slow, or if its status cannot be read.
 */
export async function waitForAgent(etcd: EtcdClient, revision: number): Promise<boolean> {
  for (const deadline = performance.now() + WAIT_MS; performance.now() < deadline;) {
    const backup = await fetchBackup(etcd)
    if (backup === null || backup.runners === 0 || backup.problem !== null) return false
    if (backup.revision >= revision || backup.ageMs === 0) return true
    await setTimeout(POLL_MS)
  }
  return false
}

/**
 * Returns a message that explains how to undo an in-place restore. If the pre-restore revision is
 * not in the archive, the message says that undo is not available yet.
 */
export async function describeUndo(
  etcd: EtcdClient,
  source: SourceOptions,
  revision: number,
): Promise<string> {
  const unconfirmed = `No undo is available yet: the previous state, revision ${revision}, is not known to be in this archive`
  try {
    await waitForAgent(etcd, revision)
    const own = (await fetchBackup(etcd))?.timeline
    const { timelines } = await listBackups(source)
    const spans = timelines.find(({ name }) => name === own)?.spans ?? []
    if (!spans.some(({ first, last }) => first.revision <= revision && revision <= last.revision))
      return `${unconfirmed}. A backup agent can save it until the cluster compacts it`
    return `To undo it, use --revision ${revision}${timelines.length > 1 ? ` --timeline ${own}` : ''}`
  } catch (error) {
    // Do not fail the command, because the restore itself succeeded.
    return `${unconfirmed} (${describeFailure(error)})`
  }
}
