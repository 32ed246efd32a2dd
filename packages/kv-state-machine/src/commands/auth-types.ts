/**
 * Users, roles and permissions, with etcd's names.
 *
 * A request carries the identity of its user and the auth revision at which the user was
 * authenticated. It is authorized when it is applied, against the state at that moment.
 */
import type { KeyInterval } from '../engine/key-interval.ts'

/** The authenticated user of a request. */
export interface Identity {
  readonly user: string
  /** The {@link Auth.revision} at which the user was authenticated; 0 without a user. */
  readonly revision: number
}

export type PermissionType = 'read' | 'write' | 'readwrite'

export interface Permission extends KeyInterval {
  readonly type: PermissionType
}

export interface AuthUser {
  readonly name: string
  /** Computed before the request is proposed: the log never contains a password. */
  readonly passwordHash: string
  /** The user can only authenticate with a certificate. */
  readonly noPassword: boolean
  /** Sorted by their bytes. */
  readonly roles: readonly string[]
}

export interface AuthRole {
  readonly name: string
  /** Sorted by their keys. */
  readonly permissions: readonly Permission[]
}

/** An immutable view of all users and roles. */
export interface AuthState {
  readonly enabled: boolean
  readonly revision: number
  readonly users: readonly AuthUser[]
  readonly roles: readonly AuthRole[]
}

/** The name of the superuser, and of the role with all permissions. */
export const ROOT = 'root'

/** The replicated record of a valid token. */
export interface KeptToken {
  /** A one-way hash of the token. */
  readonly digest: string
  readonly user: string
  /** In milliseconds since 1970. */
  readonly until: number
}

/** A change to users, roles or tokens, or to whether authentication is enabled. */
export type AuthRequest =
  | { readonly type: 'enable' | 'disable' }
  /** Requests a token, after the password was verified at this auth revision. */
  | {
      readonly type: 'authenticate'
      readonly user: string
      readonly revision: number
      /** The random part of the token. */
      readonly secret: string
    }
  /** Replicates tokens in use, so that restarted and new members accept them. */
  | {
      readonly type: 'keep-tokens'
      /** The auth revision at which their users were read. */
      readonly revision: number
      /** The proposer's clock, in milliseconds since 1970; expired tokens are deleted. */
      readonly now: number
      readonly tokens: readonly KeptToken[]
    }
  | {
      readonly type: 'user-add'
      readonly user: string
      readonly passwordHash: string
      readonly noPassword: boolean
    }
  | { readonly type: 'user-delete'; readonly user: string }
  | { readonly type: 'user-change-password'; readonly user: string; readonly passwordHash: string }
  | {
      readonly type: 'user-grant-role' | 'user-revoke-role'
      readonly user: string
      readonly role: string
    }
  | { readonly type: 'role-add' | 'role-delete'; readonly role: string }
  | {
      readonly type: 'role-grant-permission'
      readonly role: string
      readonly permission: Permission
    }
  | {
      readonly type: 'role-revoke-permission'
      readonly role: string
      readonly interval: KeyInterval
    }

export interface AuthResult {
  readonly type: 'auth'
  /** The token, if the request was for one; otherwise empty. */
  readonly token: string
  readonly revision: number
}

/**
 * Errors of requests about users, roles and permissions, and of any request that is not authorized.
 */
export type AuthErrorCode =
  | 'AUTH_FAILED'
  | 'AUTH_NOT_ENABLED'
  | 'AUTH_REVISION_OLD'
  | 'INVALID_AUTH_MANAGEMENT'
  | 'PERMISSION_DENIED'
  | 'PERMISSION_NOT_GRANTED'
  | 'ROLE_EMPTY'
  | 'ROLE_EXISTS'
  | 'ROLE_NOT_FOUND'
  | 'ROLE_NOT_GRANTED'
  | 'ROOT_ROLE_NOT_GRANTED'
  | 'ROOT_USER_NOT_FOUND'
  | 'USER_EMPTY'
  | 'USER_EXISTS'
  | 'USER_NOT_FOUND'

/** Users and roles as of the last applied command. */
export interface Auth {
  /** Whether requests must be authenticated. */
  readonly enabled: boolean
  /**
   * The auth revision: starts at 1, and increases with every change to users and roles, and when
   * {@link enabled} becomes false.
   */
  readonly revision: number
  user(name: string): AuthUser | null
  role(name: string): AuthRole | null
  /** The replicated token with this digest, or null. It may have expired. */
  keptToken(digest: string): KeptToken | null
  /** All names, sorted by their bytes. */
  userNames(): readonly string[]
  /** All names, sorted by their bytes. */
  roleNames(): readonly string[]
}

/**
 * Notified of changes to tokens when they are applied, on every member; must not throw. The tokens
 * themselves are not replicated, only a {@link KeptToken} of each: token expiry depends on the
 * clocks of the members.
 */
export interface AuthObserver {
  /** The user has authenticated and received this token. */
  authenticated(user: string, token: string, index: number): void
  /** All tokens of the user are invalid. */
  credentialsChanged(user: string): void
  /** All tokens are invalid: authentication was disabled, or a snapshot was restored. */
  reset(): void
}
