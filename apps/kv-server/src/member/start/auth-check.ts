/** Detects a cluster that is open although the member is configured to require a password. */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import type { RaftNode } from '@coracle/raft-core'
import { awaitReplay } from '@coracle/raft-core/internal'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError, readIdentity, recordRootPassword } from '../data-dir/identity.ts'
import { INITIAL_INDEX } from '../peers/bootstrap-gate.ts'
import { isPasswordOrigin } from '../peers/origin.ts'
import { toStopError } from './lifecycle.ts'
import { publishMember, toMemberAttributes } from './publish.ts'

interface Parts {
  readonly node: RaftNode
  readonly stateMachine: KvStateMachine
  readonly log: Log
  readonly signal?: AbortSignal | undefined
}

/** The auth revision of a store whose users and roles have never changed. */
const UNUSED_AUTH_REVISION = 1

/**
 * Implements `--strict-root-password`. Call it before listening for clients, because a member
 * serves them as soon as it has caught up with a leader.
 */
export async function checkRootPassword(config: ServerConfig, parts: Parts): Promise<void> {
  const { dataDir, isRootPasswordStrict, rootPassword, origin } = config
  if (!isRootPasswordStrict) return
  if (rootPassword === null) return await requireAuth(config, parts)
  if (isPasswordOrigin(origin)) return
  const { stateMachine } = parts
  if ((await readIdentity(dataDir)).lacksRootPassword === true) {
    await catchUp(config, parts)
    if (stateMachine.auth.enabled) return await recordRootPassword(dataDir)
  } else {
    // Nothing records whether an operator disabled authentication, so any trace of it is accepted.
    const hasUsedAuth = (): boolean =>
      stateMachine.auth.enabled || stateMachine.auth.revision > UNUSED_AUTH_REVISION
    if (!hasUsedAuth()) await catchUp(config, parts)
    if (hasUsedAuth()) return
  }
  throw new DirectoryError(
    `data directory ${dataDir} belongs to a cluster that was created without the root password, and has authentication disabled. ` +
      'To keep the data, start without the root password, and run `coracle user add root` and `coracle auth enable`. ' +
      'To start a new cluster, delete the data of all members (in Kubernetes, their volume claims)',
  )
}

/** Rejects unless authentication is enabled. Needs no quorum if the local log shows that it is. */
async function requireAuth(config: ServerConfig, parts: Parts): Promise<void> {
  const { node, stateMachine, signal } = parts
  const isReplayed = await awaitReplay(node, signal ? { signal } : {})
  if (!isReplayed || !stateMachine.auth.enabled) await catchUp(config, parts)
  if (stateMachine.auth.enabled) return
  throw new DirectoryError(
    `data directory ${config.dataDir} belongs to a cluster that has authentication disabled, and no root password is set, which --strict-root-password does not allow. ` +
      'Start without that flag, and run `coracle user add root` and `coracle auth enable`',
  )
}

/** Applies all committed entries, because any of them may enable or disable authentication. */
async function catchUp(config: ServerConfig, parts: Parts): Promise<void> {
  const { node, log, signal = new AbortController().signal } = parts
  // A cluster that is still bootstrapping has no entries, and may never reach a quorum.
  if (config.isNewCluster && node.status().lastIndex <= INITIAL_INDEX) return
  log.info('waiting for a quorum, to check that authentication is enabled')
  if (await publishMember(node, toMemberAttributes(config), { signal })) return
  signal.throwIfAborted()
  throw toStopError((await node.stopped) ?? new Error('the Raft node stopped during startup'))
}

/** Reports the effect of the root password. Call it once the member has caught up. */
export function logRootPassword(config: ServerConfig, { auth }: KvStateMachine, log: Log): void {
  if (config.rootPassword === null) return
  if (auth.enabled)
    log.info("authentication is enabled; to change root's password, run `coracle user passwd root`")
  else
    log.warn(
      'the initial root password is ignored: the cluster already has data, and has authentication disabled; see `coracle auth enable`',
    )
}
