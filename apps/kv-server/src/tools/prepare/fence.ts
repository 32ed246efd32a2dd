/** Fences a stopped member before a recovery or restore starts a new cluster, or lifts the fence. */
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../../member/config/config.ts'
import { isInitialized, readIdentity, recordFence } from '../../member/data-dir/identity.ts'
import { readRestored } from '../../member/data-dir/restored.ts'
import { openStorage } from '../../member/start/storage.ts'

export async function setFence(config: ServerConfig, isFenced: boolean, log: Log): Promise<void> {
  const { dataDir } = config
  rejectUnstartedRestore(dataDir)
  if (!isInitialized(dataDir)) return log.info('no member has run in this data directory')
  // Fails if the member is running, and prevents it from starting in the meantime.
  await using storage = await openStorage(config)
  await storage.load()
  const identity = await readIdentity(dataDir)
  // Lifting a fence must never undo a real removal.
  if (identity.removed === true && identity.isFenced !== true)
    return log.info('this member was removed, so it cannot start')
  await recordFence(dataDir, isFenced)
  log.info(isFenced ? 'fenced this member; its data is intact' : 'this member is not fenced')
}

/** Such a directory would start its own cluster, and has no `member.json` to record a fence in. */
export function rejectUnstartedRestore(dataDir: string): void {
  if (readRestored(dataDir) === null) return
  throw new OperatorError(
    `${dataDir} contains a restore that has not started yet, and would form a separate cluster. Nothing was changed. To abandon that restore, delete this member's data`,
  )
}
