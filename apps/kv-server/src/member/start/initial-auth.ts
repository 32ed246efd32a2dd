/**
 * Bootstraps a cluster with authentication enabled. Each initial member starts from the same
 * snapshot, which already contains the root user, so there is no moment at which the cluster is
 * open. As after a restore, the origin identifies this snapshot. Members with another password, or
 * with none, therefore cannot connect to each other.
 */
import { encodeSnapshot, kvStateMachine } from '@coracle/kv-state-machine'
import type { Storage, Stored } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import type { Files } from '../data-dir/files.ts'
import { clearParts, DirectoryError, isInitialized } from '../data-dir/identity.ts'
import { hashRootPassword, withRoot, writeInitialState } from '../data-dir/initial-state.ts'
import { forgetRestored, readRestored, type Restored, writeRestored } from '../data-dir/restored.ts'
import { ROOT_PASSWORD_FLAG } from '../flags/root-password.ts'
import { toInitialMembership } from '../peers/addresses.ts'
import { formatPasswordOrigin, isPasswordOrigin } from '../peers/origin.ts'
import { openStorage } from './storage.ts'

interface FirstStartParts {
  readonly storage: Storage
  readonly stored: Stored
  readonly restored: Restored | null
  readonly log: Log
}

/** Applies the root password on first start, and returns the cluster's origin. */
export async function applyRootPassword(
  config: ServerConfig,
  { storage, stored, restored, log }: FirstStartParts,
): Promise<string | undefined> {
  const { dataDir, rootPassword } = config
  if (rootPassword === null) return config.origin
  if (restored !== null && restored.hasAuth !== true)
    throw new DirectoryError(
      `data directory ${dataDir} was restored without authentication, but a root password is set: ` +
        `restore again into an empty directory with --${ROOT_PASSWORD_FLAG}, or start without the password and run \`coracle auth enable\``,
    )
  if (!config.isNewCluster || stored.snapshot !== null || stored.hardState.term > 0) {
    logIgnoredPassword(config, log)
    return config.origin
  }
  const hash = await hashRootPassword(await rootPassword(), config.clusterId.toString(16))
  const origin = formatPasswordOrigin(hash)
  // `restored.json` marks the snapshot as unfinished until `member.json` records its origin.
  const marker = { beginning: null, state: '', origin }
  await writeRestored(dataDir, { ...marker, isWhole: false })
  const chunks = encodeSnapshot(withRoot(kvStateMachine().contents(), hash))
  await writeInitialState(storage, toInitialMembership(config.initialMembers), chunks)
  // `snapshot restore` would overwrite a directory whose marker says that it is incomplete.
  await writeRestored(dataDir, { ...marker, isWhole: true })
  log.info('bootstrapping with authentication enabled and the initial root password')
  return origin
}

/** Undoes an interrupted {@link applyRootPassword}, because the flags may have changed since. */
export async function discardUnfinishedAuth(config: ServerConfig, files: Files): Promise<void> {
  const { dataDir } = config
  if (!isPasswordOrigin(readRestored(dataDir, files)?.origin)) return
  {
    // Fails if another process is still initializing the directory.
    await using storage = await openStorage(config, { createIfMissing: true })
    await storage.load()
  }
  if (isInitialized(dataDir)) return
  await clearParts(dataDir, files)
  await forgetRestored(dataDir, files)
}

export function logIgnoredPassword({ rootPassword, origin }: ServerConfig, log: Log): void {
  if (rootPassword === null) return
  log[isPasswordOrigin(origin) ? 'info' : 'warn'](
    'the initial root password is ignored: the cluster already has data, and keeps its authentication settings; see `coracle auth status`',
  )
}
