/** Users, roles and their permissions. */
import { Permission_Type } from '@coracle/etcd-protocol/wire'
import { checkOptions, choice, text } from '../arguments.ts'
import type { Caller } from '../call/caller.ts'
import type { CallOptions, User } from '../call/options.ts'
import { intervalOf, type Keys, keysOf } from '../kv/keys.ts'

export interface Auth {
  /** Enables authentication. Requires a `root` user with the `root` role. */
  enable(options?: CallOptions): Promise<void>
  disable(options?: CallOptions): Promise<void>
  /** Returns whether authentication is enabled. Rejects with UNIMPLEMENTED on etcd 3.4. */
  isEnabled(options?: CallOptions): Promise<boolean>
}

export interface Users {
  list(options?: CallOptions): Promise<readonly string[]>
  get(name: string, options?: CallOptions): Promise<{ readonly roles: readonly string[] }>
  /**
   * Creates a user. If `password` is null, the user can only authenticate with a client
   * certificate.
   */
  add(
    user: { readonly name: string; readonly password: string | null },
    options?: CallOptions,
  ): Promise<void>
  changePassword(user: User, options?: CallOptions): Promise<void>
  delete(name: string, options?: CallOptions): Promise<void>
  grantRole(
    grant: { readonly user: string; readonly role: string },
    options?: CallOptions,
  ): Promise<void>
  revokeRole(
    grant: { readonly user: string; readonly role: string },
    options?: CallOptions,
  ): Promise<void>
}

export type Access = 'read' | 'write' | 'readwrite'

export interface Permission {
  readonly keys: Keys
  readonly access: Access
}

export interface Roles {
  list(options?: CallOptions): Promise<readonly string[]>
  get(name: string, options?: CallOptions): Promise<{ readonly permissions: readonly Permission[] }>
  add(name: string, options?: CallOptions): Promise<void>
  delete(name: string, options?: CallOptions): Promise<void>
  grantPermission(name: string, permission: Permission, options?: CallOptions): Promise<void>
  /** Revokes a permission. The key range must exactly match a granted permission. */
  revokePermission(
    name: string,
    permission: Pick<Permission, 'keys'>,
    options?: CallOptions,
  ): Promise<void>
}

export function auth(caller: Caller): Auth {
  return {
    async enable(options) {
      await caller.call('etcdserverpb.Auth/AuthEnable', {}, options)
    },
    async disable(options) {
      await caller.call('etcdserverpb.Auth/AuthDisable', {}, options)
    },
    isEnabled: async (options) =>
      (await caller.call('etcdserverpb.Auth/AuthStatus', {}, options)).enabled,
  }
}

export function users(caller: Caller): Users {
  return {
    list: async (options) => (await caller.call('etcdserverpb.Auth/UserList', {}, options)).users,
    async get(name, options) {
      const user = await caller.call('etcdserverpb.Auth/UserGet', { name: nameOf(name) }, options)
      return { roles: user.roles }
    },
    async add(user, options) {
      checkOptions('user', user, ['name', 'password'])
      const { name, password } = user
      const request = {
        name: nameOf(name),
        password: password === null ? '' : text('password', password),
        options: { no_password: password === null },
      }
      await caller.call('etcdserverpb.Auth/UserAdd', request, options)
    },
    async changePassword(user, options) {
      checkOptions('user', user, ['name', 'password'])
      const { name, password } = user
      const request = { name: nameOf(name), password: text('password', password) }
      await caller.call('etcdserverpb.Auth/UserChangePassword', request, options)
    },
    async delete(name, options) {
      await caller.call('etcdserverpb.Auth/UserDelete', { name: nameOf(name) }, options)
    },
    async grantRole(grant, options) {
      checkOptions('grant', grant, ['user', 'role'])
      const { user, role } = grant
      const request = { user: text('user', user), role: text('role', role) }
      await caller.call('etcdserverpb.Auth/UserGrantRole', request, options)
    },
    async revokeRole(grant, options) {
      checkOptions('grant', grant, ['user', 'role'])
      const { user, role } = grant
      const request = { name: text('user', user), role: text('role', role) }
      await caller.call('etcdserverpb.Auth/UserRevokeRole', request, options)
    },
  }
}

const { READ, WRITE, READWRITE } = Permission_Type

export function roles(caller: Caller): Roles {
  return {
    list: async (options) => (await caller.call('etcdserverpb.Auth/RoleList', {}, options)).roles,
    async get(name, options) {
      const { perm } = await caller.call(
        'etcdserverpb.Auth/RoleGet',
        { role: nameOf(name) },
        options,
      )
      return {
        permissions: perm.map((each) => ({ keys: keysOf(each), access: accessOf(each.permType) })),
      }
    },
    async add(name, options) {
      await caller.call('etcdserverpb.Auth/RoleAdd', { name: nameOf(name) }, options)
    },
    async delete(name, options) {
      await caller.call('etcdserverpb.Auth/RoleDelete', { role: nameOf(name) }, options)
    },
    async grantPermission(name, permission, options) {
      checkOptions('permission', permission, ['keys', 'access'])
      const { keys, access } = permission
      const permType = choice('access', access, { read: READ, write: WRITE, readwrite: READWRITE })
      const request = { name: nameOf(name), perm: { ...intervalOf(keys), permType } }
      await caller.call('etcdserverpb.Auth/RoleGrantPermission', request, options)
    },
    async revokePermission(name, permission, options) {
      // A permission from `get` also has `access`. etcd revokes every access to the range.
      checkOptions('permission', permission, ['keys'], { unlisted: ['access'] })
      const request = { role: nameOf(name), ...intervalOf(permission.keys) }
      await caller.call('etcdserverpb.Auth/RoleRevokePermission', request, options)
    },
  }
}

function accessOf(type: number): Access {
  if (type === READ) return 'read'
  return type === WRITE ? 'write' : 'readwrite'
}

/**
 * Rejects empty names locally. etcd reports them with its missing-token error, which would trigger
 * re-authentication.
 */
function nameOf(name: string): string {
  if (text('name', name) === '') throw new RangeError('name must not be empty')
  return name
}
