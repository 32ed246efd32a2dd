/** What a migration forbids: at the cluster that follows another one, and at the one that clients leave. */
import { freezeOf } from '@coracle/etcd-protocol'
import { type KvStateMachine, MIGRATION_RECORDS, migrationOf } from '@coracle/kv-state-machine'
import * as errors from '../../protocol/errors.ts'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from './context.ts'

/** The metadata by which `coracle migrate` identifies itself. */
const PERMIT = 'coracle-migration'

/**
 * Throws an EtcdError if the cluster follows another one, unless `coracle migrate` calls. With users
 * enabled, only root can claim to be that.
 */
export function checkWritable({ options, authorizer }: ServiceContext, call: Call): void {
  const { stateMachine } = options
  if (stateMachine.member(MIGRATION_RECORDS.following) === null) return
  if (call.metadata(PERMIT) === undefined) throw errors.following
  const refusal = stateMachine.accessOf(authorizer.findIdentity(call)).root()
  if (refusal !== null)
    throw refusal === 'PERMISSION_DENIED' ? errors.following : errors.kvError(refusal)
}

/** Throws an EtcdError if the leases were copied to a cluster that cannot keep them from expiring. */
export function checkRenewable(stateMachine: KvStateMachine): void {
  for (const { type, memberId } of stateMachine.alarms())
    if (type === 'corrupt' && freezeOf(BigInt(`0x${memberId}`))?.attempt === 0)
      throw errors.leasesMoved
}

/**
 * What an operator must know of an unfinished migration into this cluster; null if there is none.
 *
 * @internal
 */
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
