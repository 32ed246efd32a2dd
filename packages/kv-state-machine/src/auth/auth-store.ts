import { CodecError } from '@coracle/raft-core/codec'
import { compareBytes } from '../bytes/compare.ts'
import {
  type Auth,
  type AuthErrorCode,
  type AuthRole,
  type AuthState,
  type AuthUser,
  type KeptToken,
  type Permission,
  ROOT,
} from '../commands/auth-types.ts'
import type { KeyInterval } from '../commands/types.ts'
import { toKey } from '../engine/key.ts'
import { mergePermissions, type UserPermissions } from './auth-permissions.ts'
import { TokenStore } from './token-store.ts'

type Change = AuthErrorCode | null

/**
 * Stores users and roles. Methods that modify the store return an error code, or null on success.
 */
export class AuthStore implements Auth {
  enabled = false
  revision = 1
  readonly tokens: TokenStore = new TokenStore()
  /** User and role objects are immutable, so that snapshots can share them. */
  readonly #users = new Map<string, AuthUser>()
  readonly #roles = new Map<string, AuthRole>()
  /**
   * A cache of merged permissions, cleared on every change. Derived data, not part of the
   * replicated state.
   */
  readonly #permissions = new Map<string, UserPermissions>()

  user(name: string): AuthUser | null {
    return this.#users.get(name) ?? null
  }

  role(name: string): AuthRole | null {
    return this.#roles.get(name) ?? null
  }

  keptToken(digest: string): KeptToken | null {
    return this.tokens.get(digest)
  }

  userNames(): readonly string[] {
    return [...this.#users.keys()].sort(byText)
  }

  roleNames(): readonly string[] {
    return [...this.#roles.keys()].sort(byText)
  }

  /** Returns a user's merged permissions. The root role is handled separately by the caller. */
  resolvePermissions(user: AuthUser): UserPermissions {
    let permissions = this.#permissions.get(user.name)
    if (permissions === undefined) {
      const roles = user.roles.flatMap((name) => this.#roles.get(name) ?? [])
      this.#permissions.set(user.name, (permissions = mergePermissions(roles)))
    }
    return permissions
  }

  /** Enables authentication. As in etcd, this does not increment the auth revision. */
  enable(): Change {
    if (this.enabled) return null
    const root = this.user(ROOT)
    if (root === null) return 'ROOT_USER_NOT_FOUND'
    if (!root.roles.includes(ROOT)) return 'ROOT_ROLE_NOT_GRANTED'
    this.enabled = true
    return null
  }

  disable(): Change {
    if (!this.enabled) return null
    this.enabled = false
    this.tokens.clear()
    return this.#changed()
  }

  addUser(user: Omit<AuthUser, 'roles'>): Change {
    if (user.name === '') return 'USER_EMPTY'
    if (this.#users.has(user.name)) return 'USER_EXISTS'
    return this.#setUser({ ...user, roles: [] })
  }

  deleteUser(name: string): Change {
    if (this.enabled && name === ROOT) return 'INVALID_AUTH_MANAGEMENT'
    if (!this.#users.delete(name)) return 'USER_NOT_FOUND'
    this.tokens.deleteOf(name)
    return this.#changed()
  }

  changePassword(name: string, passwordHash: string): Change {
    const user = this.user(name)
    if (user === null) return 'USER_NOT_FOUND'
    this.tokens.deleteOf(name)
    return this.#setUser(user.noPassword ? user : { ...user, passwordHash })
  }

  /** Grants a role to a user. The role must exist, unless it is the built-in `root` role. */
  grantRole(name: string, role: string): Change {
    const user = this.user(name)
    if (user === null) return 'USER_NOT_FOUND'
    if (role !== ROOT && !this.#roles.has(role)) return 'ROLE_NOT_FOUND'
    if (user.roles.includes(role)) return null
    return this.#setUser({ ...user, roles: [...user.roles, role].sort(byText) })
  }

  revokeRole(name: string, role: string): Change {
    if (this.enabled && name === ROOT && role === ROOT) return 'INVALID_AUTH_MANAGEMENT'
    const user = this.user(name)
    if (user === null) return 'USER_NOT_FOUND'
    if (!user.roles.includes(role)) return 'ROLE_NOT_GRANTED'
    return this.#setUser(withoutRole(user, role))
  }

  addRole(name: string): Change {
    if (name === '') return 'ROLE_EMPTY'
    if (this.#roles.has(name)) return 'ROLE_EXISTS'
    return this.#setRole({ name, permissions: [] })
  }

  deleteRole(name: string): Change {
    if (this.enabled && name === ROOT) return 'INVALID_AUTH_MANAGEMENT'
    if (!this.#roles.delete(name)) return 'ROLE_NOT_FOUND'
    for (const user of this.#users.values()) {
      if (user.roles.includes(name)) this.#users.set(user.name, withoutRole(user, name))
    }
    return this.#changed()
  }

  /**
   * Grants a permission, replacing any existing permission for the same range.
   *
   * If several permissions share a start key, only the first is considered for replacement, which
   * can leave a duplicate. etcd has the same bug. The bug is preserved so that old Raft logs replay
   * identically, and the API layer revokes the duplicate.
   */
  grantPermission(name: string, permission: Permission): Change {
    if (!isPermissible(permission)) return 'INVALID_AUTH_MANAGEMENT'
    const role = this.role(name)
    if (role === null) return 'ROLE_NOT_FOUND'
    const { permissions } = role
    const first = permissions.findIndex(({ key }) => compareBytes(key, permission.key) === 0)
    const found = permissions[first]
    const isKnown = found !== undefined && isSameInterval(found, permission)
    const after = permissions.findLastIndex(({ key }) => compareBytes(key, permission.key) <= 0)
    return this.#setRole({
      name,
      permissions: isKnown
        ? permissions.with(first, permission)
        : permissions.toSpliced(after + 1, 0, permission),
    })
  }

  revokePermission(name: string, interval: KeyInterval): Change {
    const role = this.role(name)
    if (role === null) return 'ROLE_NOT_FOUND'
    const permissions = role.permissions.filter((each) => !isSameInterval(each, interval))
    if (permissions.length === role.permissions.length) return 'PERMISSION_NOT_GRANTED'
    return this.#setRole({ name, permissions })
  }

  freeze(): AuthState {
    const { enabled, revision } = this
    return { enabled, revision, users: [...this.#users.values()], roles: [...this.#roles.values()] }
  }

  /** Initializes the state from a snapshot. Roles are loaded before users. */
  loadAt({ enabled, revision }: Pick<AuthState, 'enabled' | 'revision'>): void {
    if (revision < 1) throw new CodecError('invalid auth revision')
    this.enabled = enabled
    this.revision = revision
  }

  loadRole(role: AuthRole): void {
    const { name, permissions } = role
    const isPossible = name !== '' && permissions.every(isPermissible)
    if (!isPossible || this.#roles.has(name)) throw new CodecError('invalid role')
    if (!isOrdered(permissions, (a, b) => compareBytes(a.key, b.key) <= 0))
      throw new CodecError('permissions are not sorted')
    this.#roles.set(name, role)
  }

  loadUser(user: AuthUser): void {
    const { name, roles } = user
    const isPossible = name !== '' && roles.every((role) => role === ROOT || this.#roles.has(role))
    if (!isPossible || this.#users.has(name)) throw new CodecError('invalid user')
    if (!isOrdered(roles, (a, b) => byText(a, b) < 0))
      throw new CodecError('the roles of a user are not sorted')
    this.#users.set(name, user)
  }

  checkLoaded(): void {
    if (this.enabled && this.user(ROOT)?.roles.includes(ROOT) !== true)
      throw new CodecError('authentication is enabled without a root user')
  }

  #setUser(user: AuthUser): null {
    this.#users.set(user.name, user)
    return this.#changed()
  }

  #setRole(role: AuthRole): null {
    this.#roles.set(role.name, role)
    return this.#changed()
  }

  #changed(): null {
    this.revision += 1
    this.#permissions.clear()
    return null
  }
}

/** Builds an auth store. Throws a CodecError if the state is inconsistent. */
export function loadAuth(state: AuthState): AuthStore {
  const auth = new AuthStore()
  auth.loadAt(state)
  for (const role of state.roles) auth.loadRole(role)
  for (const user of state.users) auth.loadUser(user)
  auth.checkLoaded()
  return auth
}

/** Orders names by their UTF-8 bytes, which differs from the order of JavaScript strings. */
export function byText(a: string, b: string): number {
  return compareBytes(encoder.encode(a), encoder.encode(b))
}

const encoder = new TextEncoder()

function withoutRole(user: AuthUser, role: string): AuthUser {
  return { ...user, roles: user.roles.filter((each) => each !== role) }
}

/**
 * Whether a permission's key range is valid. `key` must not be empty, and `rangeEnd` must be empty,
 * a zero byte (unbounded) or greater than `key`.
 */
function isPermissible({ key, rangeEnd }: KeyInterval): boolean {
  if (key.length === 0) return false
  if (rangeEnd.length === 0 || (rangeEnd.length === 1 && rangeEnd[0] === 0)) return true
  return compareBytes(key, rangeEnd) < 0
}

function isSameInterval(a: KeyInterval, b: KeyInterval): boolean {
  return toKey(a.key) === toKey(b.key) && toKey(a.rangeEnd) === toKey(b.rangeEnd)
}

function isOrdered<T>(list: readonly T[], follows: (a: T, b: T) => boolean): boolean {
  return list.every((each, at) => at === 0 || follows(list[at - 1] as T, each))
}
