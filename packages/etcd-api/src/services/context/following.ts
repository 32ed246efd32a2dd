/** Restrictions on the source and target clusters during a migration. */
import { freezeOf } from '@coracle/etcd-protocol/internal'
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { isFollowing, migrationOf } from '@coracle/kv-state-machine/internal'
import * as errors from '../../protocol/errors.ts'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from './context.ts'

/** The metadata key that identifies requests from `coracle migrate`. */
const PERMIT = 'coracle-migration'

/**
 * Rejects writes while this cluster replicates from a migration source. `coracle migrate` is
 * exempt, but must run as root if authentication is enabled.
 */
export function checkWritable({ options, authorizer }: ServiceContext, call: Call): void {
  const { stateMachine } = options
  if (!isFollowing(stateMachine)) return
  if (call.metadata(PERMIT) === undefined) throw errors.following
  const refusal = stateMachine.accessOf(authorizer.findIdentity(call)).root()
  if (refusal !== null)
    throw refusal === 'PERMISSION_DENIED' ? errors.following : errors.kvError(refusal)
}

/**
 * Rejects lease renewals on a migration source whose leases are already expiring on the target
 * cluster. A renewal here would not extend the lease there. This applies only to targets that
 * cannot pause lease expiry.
 */
export function checkRenewable(stateMachine: KvStateMachine): void {
  for (const { type, memberId } of stateMachine.alarms())
    if (type === 'corrupt' && freezeOf(BigInt(`0x${memberId}`))?.attempt === 0)
      throw errors.leasesMoved
}

/** Returns an operator warning if a migration into this cluster is unfinished, or null. */
export function describeMigration(stateMachine: KvStateMachine): string | null {
  switch (migrationOf(stateMachine).phase) {
    case 'following':
      return 'unfinished migration: the cluster follows another one, and rejects writes until `coracle migrate --switch`'
    case 'switched':
      return 'unfinished migration: copied leases do not expire until the old cluster is stopped and `coracle migrate --finish` has run'
    case 'none':
    case 'copied':
    case 'finished':
      return null
  }
}
