/**
 * Bootstraps a cluster with authentication enabled. Each initial member starts from the same
 * snapshot, which already contains the root user, so there is no moment at which the cluster is
 * open. As after a restore, the origin identifies this snapshot. Members with another password, or
 * with none, therefore cannot connect to each other.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { kvStateMachine } from '@coracle/kv-state-machine'
import { encodeSnapshot } from '@coracle/kv-state-machine/internal'
import type { Storage, Stored } from '@coracle/raft-core'
import { emitWarning, retryWhileBusy } from '@coracle/raft-core/internal'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../config/config.ts'
import type { Files } from '../data-dir/files.ts'
import { clearParts, DirectoryError, isInitialized } from '../data-dir/identity.ts'
import { hashRootPassword, withRoot, writeInitialState } from '../data-dir/initial-state.ts'
import { forgetRestored, readRestored, type Restored, writeRestored } from '../data-dir/restored.ts'
import { ROOT_PASSWORD_FLAG } from '../flags/root-password.ts'
import { toInitialMembership } from '../peers/addresses.ts'
import { formatPasswordOrigin, isPasswordOrigin } from '../peers/origin.ts'
import { openState } from './state.ts'
import { openStorage } from './storage.ts'

interface FirstStartParts {
  readonly storage: Storage
  readonly stored: Stored
  readonly restored: Restored | null
  readonly log: Log
}

/** Call this before creating the Raft log, so that the operator only has to correct the setting. */
export function checkBootstrapPassword(config: ServerConfig): void {
  if (config.isNewCluster && config.requiresAuth && config.rootPassword === null)
    throw new OperatorError(
      `no root password is set, which --strict-root-password does not allow for a new cluster: set --${ROOT_PASSWORD_FLAG}, ETCD_ROOT_PASSWORD_FILE or ETCD_ROOT_PASSWORD`,
    )
}

/** Applies the root password on first start, and returns the cluster's origin. */
export async function applyRootPassword(
  config: ServerConfig,
  { storage, stored, restored, log }: FirstStartParts,
): Promise<string | undefined> {
  const { dataDir, rootPassword } = config
  if (!config.requiresAuth) return config.origin
  const setting = rootPassword === null ? '--strict-root-password' : 'a root password'
  if (restored !== null && !(restored.hasAuth ?? (await snapshotHasAuth(config, storage))))
    throw new DirectoryError(
      `data directory ${dataDir} was restored without authentication, but ${setting} is set: ` +
        `restore again into an empty directory with --${ROOT_PASSWORD_FLAG}, or start without that setting and run \`coracle auth enable\``,
    )
  if (rootPassword === null || !config.isNewCluster) return config.origin
  if (stored.snapshot !== null || stored.hardState.term > 0) return config.origin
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

/**
 * Reads the restored snapshot, because releases before 0.6 did not record whether it has
 * authentication enabled. Loads it into a temporary store, because it may not fit in memory.
 */
async function snapshotHasAuth({ dataDir }: ServerConfig, storage: Storage): Promise<boolean> {
  const snapshot = await storage.readSnapshot()
  if (snapshot === null) return false
  const location = join(dataDir, '.auth-check')
  const remove = (): Promise<void> =>
    retryWhileBusy(() => rm(location, { recursive: true, force: true }))
  await remove()
  try {
    await using state = openState({ dataDir, fsync: false }, { location })
    const { stateMachine } = state
    const { signal } = new AbortController()
    await stateMachine.loadSnapshot({ signal })
    await stateMachine.writeSnapshot(snapshot.meta, snapshot.chunks)
    await stateMachine.adopt({ signal })
    return stateMachine.auth.enabled
  } finally {
    await remove().catch((error: Error) => emitWarning(error.message, 'CLEANUP_FAILED'))
  }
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
