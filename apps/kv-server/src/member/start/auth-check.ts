/** Detects a cluster that is open although the member is configured with a root password. */
import { type KvStateMachine, ROOT } from '@coracle/kv-state-machine'
import type { RaftNode } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError } from '../data-dir/identity.ts'
import { INITIAL_INDEX } from '../peers/bootstrap-gate.ts'
import { isPasswordOrigin } from '../peers/origin.ts'
import { publishMember, toMemberAttributes } from './publish.ts'

interface Parts {
  readonly node: RaftNode
  readonly stateMachine: KvStateMachine
  readonly log: Log
  readonly signal?: AbortSignal | undefined
}

/**
 * Implements `--strict-root-password`. Call it before listening for clients, because a member with
 * data serves them immediately.
 */
export async function checkRootPassword(config: ServerConfig, parts: Parts): Promise<void> {
  const { node, stateMachine, log, signal = new AbortController().signal } = parts
  if (!config.isRootPasswordStrict || config.rootPassword === null) return
  if (wasProtected(config, stateMachine)) return
  const { lastIndex } = node.status()
  // A joining member has no data to check. The members that it joins have checked theirs.
  if (lastIndex === 0 && !config.isNewCluster) return
  if (lastIndex > INITIAL_INDEX) {
    // Authentication may have been enabled by an entry that this member has not applied yet.
    log.warn('authentication appears to be disabled; waiting for a quorum to confirm it')
    await publishMember(node, toMemberAttributes(config), { signal })
    signal.throwIfAborted()
    if (wasProtected(config, stateMachine)) return
  }
  throw new DirectoryError(
    `data directory ${config.dataDir} belongs to a cluster that was created without the root password, and has authentication disabled. ` +
      'To start a new cluster, delete the data of all members (in Kubernetes, their volume claims). ' +
      'To keep the data, start without the root password, and run `coracle user add root` and `coracle auth enable`',
  )
}

/** Whether authentication is enabled, or an operator disabled it after the cluster started with it. */
function wasProtected({ origin }: ServerConfig, { auth }: KvStateMachine): boolean {
  if (auth.enabled || isPasswordOrigin(origin)) return true
  // The origin of a restored cluster does not record the password, but its root user remains.
  return origin !== undefined && auth.user(ROOT) !== null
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
