/**
 * Grants a permission so that it replaces the one that the role had for the same interval.
 *
 * The command for a grant does not always do that. As in etcd, it compares only the role's first
 * permission with the same key, and otherwise adds one beside the old. Logs and members of earlier
 * releases fix what the command means. So the member that was asked revokes what is left over, with
 * commands that every release applies alike.
 */
import {
  type AuthRequest,
  type AuthRole,
  encodeCommand,
  type KvResult,
  type Permission,
} from '@coracle/kv-state-machine'
import type { Cancellable } from '../call/call.ts'
import { outcome } from '../call/outcome.ts'
import type { ServiceContext } from '../context/context.ts'

/** Resolves with the revision of the store. Rejects with an EtcdError. */
export async function grantPermission(
  context: ServiceContext,
  { role, permission }: { readonly role: string; readonly permission: Permission },
  call: Cancellable,
): Promise<number> {
  const propose = async (request: AuthRequest): Promise<KvResult> =>
    context.propose(encodeCommand({ type: 'auth', request }), call)
  const grant = (): Promise<KvResult> =>
    propose({ type: 'role-grant-permission', role, permission })
  const revoke = (): Promise<KvResult> =>
    propose({ type: 'role-revoke-permission', role, interval: permission })
  for (let granted = await grant(); ;) {
    const { revision } = outcome(granted, 'auth')
    if (allowsExactly(context.options.stateMachine.auth.role(role), permission)) return revision
    // Proposed together, they are neighbors in the log, and no write is refused between them.
    granted = (await Promise.all([revoke(), grant()]))[1]
  }
}

/** Whether the permissions of the role for this interval allow what `wanted` does, and no more. */
function allowsExactly(role: AuthRole | null, wanted: Permission): boolean {
  const types = (role?.permissions ?? [])
    .filter(({ key, rangeEnd }) => isEqual(key, wanted.key) && isEqual(rangeEnd, wanted.rangeEnd))
    .map(({ type }) => type)
  if (!types.includes(wanted.type)) return false
  return wanted.type === 'readwrite' || types.every((type) => type === wanted.type)
}

function isEqual(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0
}
