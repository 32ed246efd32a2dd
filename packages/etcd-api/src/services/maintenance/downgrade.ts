/** etcdserverpb.Maintenance/Downgrade, implemented for client compatibility. */
import {
  type DowngradeRequest,
  DowngradeRequest_DowngradeAction as Action,
  type DowngradeResponse,
} from '@coracle/etcd-protocol/wire'
import { encodeCommand } from '@coracle/kv-state-machine'
import type { Cancellable } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { outcome } from '../call/outcome.ts'
import * as errors from '../../protocol/errors.ts'
import { ETCD_STORAGE_VERSION } from '../../protocol/version.ts'

/** The cluster version: major and minor. */
const CLUSTER_VERSION = ETCD_STORAGE_VERSION

/**
 * Handles a Downgrade request. Unlike etcd, this server neither validates nor enables a
 * downgrade: the target is a version of etcd, and rolling back Coracle needs no command. A downgrade
 * that was started under an older release can still be cancelled.
 */
export async function downgrade(
  context: ServiceContext,
  request: DowngradeRequest,
  call: Cancellable,
): Promise<DowngradeResponse> {
  const { stateMachine } = context.options
  await context.readBarrier(call)
  const isCancel = request.action !== Action.VALIDATE && request.action !== Action.ENABLE
  if (!isCancel) checkTarget(request.version)
  const isInProgress = stateMachine.downgradeTarget !== ''
  if (isCancel && !isInProgress) throw errors.noDowngrade
  if (!isCancel && isInProgress) throw errors.downgradeInProgress
  if (!isCancel) throw errors.downgradeUnsupported
  const command = encodeCommand({ type: 'downgrade', request: { target: '' } })
  outcome(await context.propose(command, call), 'downgrade')
  return { header: context.header(stateMachine.revision), version: CLUSTER_VERSION }
}

/**
 * Checks that the downgrade target is exactly one minor version below the current version. The
 * patch version is ignored.
 */
function checkTarget(version: string): void {
  const [, major, minor] =
    /^(\d{1,9})\.(\d{1,9})(?:\.\d+(?:[-+][0-9A-Za-z.+-]*)?)?$/.exec(version) ?? []
  if (major === undefined || minor === undefined) throw errors.wrongDowngradeFormat
  const [ownMajor, ownMinor] = CLUSTER_VERSION.split('.').map(Number)
  const isOneBack = Number(major) === ownMajor && Number(minor) + 1 === ownMinor
  if (!isOneBack) throw errors.invalidDowngradeTarget
}
