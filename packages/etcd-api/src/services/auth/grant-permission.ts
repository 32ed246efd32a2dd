/**
 * Grants a permission, replacing the role's existing permission for the same key range.
 *
 * The state machine has the same bug as etcd: if several permissions share a start key, a grant can
 * add a duplicate instead of replacing the old permission. Fixing it there would make members on
 * different releases diverge. Instead, this module detects the duplicate, revokes the range and
 * grants it again.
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
    // Propose both commands at once, so that they are adjacent in the log. The role has no
    // permission between the two, so a client write in that gap would be denied.
    granted = (await Promise.all([revoke(), grant()]))[1]
  }
}

/** Whether the role's permissions for this key range are equivalent to `wanted`. */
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
