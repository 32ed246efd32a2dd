/** Detects a cluster that is open although the member is configured to require a password. */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { awaitEarlierCommands } from '@coracle/kv-state-machine/internal'
import type { RaftNode } from '@coracle/raft-core'
import { awaitReplay } from '@coracle/raft-core/internal'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError } from '../data-dir/identity.ts'
import { INITIAL_INDEX } from '../peers/bootstrap-gate.ts'
import { isPasswordOrigin } from '../peers/origin.ts'
import { toStopError } from './lifecycle.ts'
import { retryUntilApplied } from './publish.ts'

interface Parts {
  readonly node: RaftNode
  readonly stateMachine: KvStateMachine
  readonly log: Log
  readonly signal?: AbortSignal | undefined
}

/**
 * Rejects if the member requires authentication, and its cluster has it disabled. Call it
 * before listening for clients, because a member serves them as soon as it has caught up with a leader.
 * Needs no quorum if the member's own data has authentication enabled.
 */
export async function checkAuthEnabled(config: ServerConfig, parts: Parts): Promise<void> {
  const { node, stateMachine, signal } = parts
  // A joining member answers probes while it receives the data of a cluster that began with a password.
  if (!config.requiresAuth || (isPasswordOrigin(config.origin) && node.status().lastIndex === 0))
    return
  await awaitReplay(node, signal ? { signal } : {})
  if (!stateMachine.auth.enabled) await catchUp(config, parts)
  const failure = findAuthFailure(config, stateMachine)
  if (failure !== null) throw failure
}

/** Call it again once the member has caught up, because root may have disabled authentication. */
export function findAuthFailure(config: ServerConfig, { auth }: KvStateMachine): Error | null {
  if (!config.requiresAuth || auth.enabled) return null
  const setting = config.rootPassword === null ? '--strict-root-password' : 'a root password'
  return new DirectoryError(
    `data directory ${config.dataDir} belongs to a cluster that has authentication disabled, but ${setting} is set. ` +
      'To keep the data, start without that setting, and run `coracle user add root` and `coracle auth enable`. ' +
      'To start a new cluster, delete the data of all members (in Kubernetes, their volume claims)',
  )
}

/** Applies all committed entries, because any of them may enable or disable authentication. */
async function catchUp(config: ServerConfig, parts: Parts): Promise<void> {
  const { node, log, signal = new AbortController().signal } = parts
  // A cluster that is still bootstrapping has no entries, and may never reach a quorum.
  if (config.isNewCluster && node.status().lastIndex <= INITIAL_INDEX) return
  log.info('waiting for a quorum, to check that authentication is enabled')
  if (await retryUntilApplied(() => awaitEarlierCommands(node, { signal }), signal)) return
  signal.throwIfAborted()
  throw toStopError((await node.stopped) ?? new Error('the Raft node stopped during startup'))
}
