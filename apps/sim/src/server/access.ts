/** The users and permissions of a simulated cluster, and the administrator who changes them. */
import { Permission_Type } from '@coracle/etcd-protocol/wire'
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { call, type Caller, type ClientPort } from './client-port.ts'

/** The key that `reader` may read and write while its role has the permission. */
export const SECRET: Uint8Array = Buffer.from('secret')
/** A lease that never expires. Every user may query it, unless the secret is attached to it. */
export const LEASE = 1

/** The permission that a request or its response requires. */
export type Permission = 'none' | 'user' | 'secret' | 'root'

export interface AccessState {
  /** Increases with every change to users, roles or whether authentication is enabled. */
  readonly version: number
  readonly isEnabled: boolean
  readonly isGranted: boolean
}

export function readAccess({ auth }: KvStateMachine): AccessState {
  return {
    // Enabling authentication does not increment the auth revision, but disabling it does.
    version: 2 * auth.revision + Number(auth.enabled),
    isEnabled: auth.enabled,
    isGranted: Boolean(auth.role('reader')?.permissions.length),
  }
}

export function permits(state: AccessState, caller: Caller, needed: Permission): boolean {
  if (!state.isEnabled || caller === 'root' || needed === 'none') return true
  return caller === 'reader' && (needed === 'user' || (needed === 'secret' && state.isGranted))
}

/** Creates the users, their roles and the lease, unless they exist. */
export async function setUpAccess(port: ClientPort): Promise<void> {
  if (port.stateMachine.lease(BigInt(LEASE)) !== null) return
  const addUser = async (name: Caller): Promise<void> => {
    await call(port, 'root', 'etcdserverpb.Auth/UserAdd', { name, options: { no_password: true } })
    await call(port, 'root', 'etcdserverpb.Auth/RoleAdd', { name })
    await call(port, 'root', 'etcdserverpb.Auth/UserGrantRole', { user: name, role: name })
  }
  await Promise.all([addUser('root'), addUser('reader')])
  await call(port, 'root', 'etcdserverpb.Lease/LeaseGrant', { ID: LEASE, TTL: 1_000_000 })
}

/** Each change reverses the state that the member knows. */
export const ACCESS_CHANGES: Readonly<Record<string, (port: ClientPort) => Promise<unknown>>> = {
  authentication: (port) =>
    readAccess(port.stateMachine).isEnabled
      ? call(port, 'root', 'etcdserverpb.Auth/AuthDisable', {})
      : call(port, 'root', 'etcdserverpb.Auth/AuthEnable', {}),
  permission: (port) =>
    readAccess(port.stateMachine).isGranted
      ? call(port, 'root', 'etcdserverpb.Auth/RoleRevokePermission', {
          role: 'reader',
          key: SECRET,
        })
      : call(port, 'root', 'etcdserverpb.Auth/RoleGrantPermission', {
          name: 'reader',
          perm: { permType: Permission_Type.READWRITE, key: SECRET, range_end: new Uint8Array(0) },
        }),
  lease: (port) =>
    call(port, 'root', 'etcdserverpb.KV/Put', {
      key: SECRET,
      value: Buffer.from('root'),
      lease: port.stateMachine.keysOfLease(BigInt(LEASE)).length > 0 ? 0 : LEASE,
    }),
}
