/** The decisions around a member's run: how it starts, when it starts again, and when it stops. */
import { RaftError } from '@coracle/raft-core'
import type { ServerConfig } from '../config/config.ts'
import {
  discardIdentity,
  type Identity,
  recordMoving,
  RemovedError,
  withIdentity,
} from '../data-dir/identity.ts'
import { findNewAddress } from '../peers/address-change.ts'
import { INITIAL_INDEX, RejoinError } from '../peers/bootstrap-gate.ts'
import { isConflict } from '../peers/bootstrap-rules.ts'
import type { StartupContext } from '../peers/context.ts'
import type { JoinContext } from '../peers/joining.ts'
import { checkOrigin } from '../peers/origin.ts'
import type { ClusterView } from '../peers/protocol.ts'
import { type FirstStartContext, startFirst } from './first-start.ts'
import type { MemberNode } from './node.ts'

/** Runs the member. If `--auto-join` finds an existing cluster, runs it again to join that one. */
export async function withRejoin(
  flags: ServerConfig,
  { files, log }: Pick<StartupContext, 'files' | 'log'>,
  run: (flags: ServerConfig) => Promise<void>,
): Promise<void> {
  try {
    await run(flags)
  } catch (error) {
    if (!(error instanceof RejoinError)) throw error
    log.info('found an existing cluster; joining it instead of bootstrapping')
    await discardIdentity(flags, files)
    // The list is empty if a restarted member has inconsistent bootstrap flags.
    const isNewCluster = flags.isNewCluster && flags.initialMembers.length > 0
    await withRejoin({ ...flags, isNewCluster }, { files, log }, run)
  }
}

/**
 * Determines the member's identity, and initializes the data directory if `claimed` is null. Also
 * returns the member's peer address if it changed since the last start.
 */
export async function prepareMember(
  flags: ServerConfig,
  claimed: Identity | null,
  context: FirstStartContext,
): Promise<{ readonly config: ServerConfig; readonly address: string | null }> {
  const { config, identity } =
    claimed === null
      ? await startFirst(flags, context)
      : { config: withIdentity(flags, claimed), identity: claimed }
  const address = findNewAddress(config, identity)
  if (address !== null) await recordMoving(config, context.files)
  return { config, address }
}

/**
 * Resolves when the signal aborts. Rejects if the node fails, is removed, fails a startup
 * check, or was restored from a different snapshot than its peers.
 */
export async function untilStopped(
  { node, bootstrapFailure }: MemberNode<unknown>,
  config: ServerConfig,
  context: JoinContext,
): Promise<void> {
  const { signal } = context
  const aborted = new Promise<null>((resolve) => {
    if (signal.aborted) resolve(null)
    else signal.addEventListener('abort', () => resolve(null), { once: true })
  })
  const isExempt = (view: ClusterView): boolean =>
    node.status().lastIndex <= INITIAL_INDEX && isConflict(config, view)
  const refused = checkOrigin(node, { ...config, ...context, isExempt }).then(() => aborted)
  const conflict = bootstrapFailure.then((error) => error ?? aborted)
  const failure = await Promise.race([aborted, refused, conflict, node.stopped])
  if (failure !== null) throw toStopError(failure)
}

/** Translates the reason why a node stopped into the error that ends the member's run. */
export function toStopError(reason: Error): Error {
  return reason instanceof RaftError && reason.code === 'REMOVED' ? new RemovedError() : reason
}
