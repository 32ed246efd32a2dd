/** etcdserverpb.Auth: authentication, users, roles and permissions. */
import type { Init } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import { type AuthRequest, encodeCommand, type Permission } from '@coracle/kv-state-machine'
import { ROOT } from '@coracle/kv-state-machine/internal'
import type { Call, Cancellable } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { type Method, unary, type UnaryHandler } from '../context/method.ts'
import { outcome } from '../call/outcome.ts'
import { bytes } from '../../protocol/kv-requests.ts'
import * as errors from '../../protocol/errors.ts'
import { permissionFrom, permissionTo } from '../../protocol/permission.ts'
import { grantPermission } from './grant-permission.ts'
import { type Passwords, passwords } from './passwords.ts'

/** The Auth service. Disposing it stops the password hashing thread. */
export interface AuthService extends AsyncDisposable {
  readonly methods: Record<string, Method>
}

/**
 * The maximum number of passwords waiting to be hashed. Only about ten are hashed per second, so
 * requests in a longer queue would time out anyway.
 */
const MAX_QUEUED_PASSWORDS = 1_000

export function authService(context: ServiceContext): AuthService {
  const passwordHashes = passwords({
    cost: context.options.auth.bcryptCost,
    maxQueued: MAX_QUEUED_PASSWORDS,
  })
  return {
    methods: {
      ...toggles(context, passwordHashes),
      ...users(context, passwordHashes),
      ...roles(context),
    },
    [Symbol.asyncDispose]: () => passwordHashes[Symbol.asyncDispose](),
  }
}

function toggles(context: ServiceContext, passwordHashes: Passwords): Record<string, Method> {
  const { stateMachine } = context.options
  return {
    AuthEnable: unary(change(context, () => ({ type: 'enable' }))),
    AuthDisable: unary(change(context, () => ({ type: 'disable' }))),
    AuthStatus: unary(
      read(context, (header): Init<wire.AuthStatusResponse> => {
        const { enabled, revision } = stateMachine.auth
        return { header, enabled, authRevision: revision }
      }),
    ),
    // Skip the usual wait for a starting member to catch up with the leader. This handler does its own
    // wait, so that a timeout is reported as a retryable error.
    Authenticate: unary(retryable(authenticate(context, passwordHashes)), {
      duringStartup: () => null,
    }),
  }
}

function users(context: ServiceContext, passwordHashes: Passwords): Record<string, Method> {
  const { stateMachine } = context.options

  async function hashToStore(
    { password, hashedPassword }: wire.AuthUserAddRequest | wire.AuthUserChangePasswordRequest,
    current: string | null,
    call: Cancellable,
  ): Promise<string> {
    if (password === '' && hashedPassword !== '') return passwordHashes.decodeHash(hashedPassword)
    return passwordHashes.rehash(password, current, call)
  }

  return {
    UserAdd: unary(
      change(context, async (request: wire.AuthUserAddRequest, call) => {
        const { name: user, options } = request
        if (user === '') throw errors.userEmpty
        const noPassword = options?.no_password === true
        const passwordHash = noPassword ? '' : await hashToStore(request, null, call)
        return { type: 'user-add', user, passwordHash, noPassword }
      }),
    ),
    UserGet: unary(
      read(context, (header, { name }: wire.AuthUserGetRequest): Init<wire.AuthUserGetResponse> => {
        const user = stateMachine.auth.user(name)
        if (user === null) throw errors.kvError('USER_NOT_FOUND')
        return { header, roles: user.roles }
      }),
    ),
    UserList: unary(
      read(context, (header): Init<wire.AuthUserListResponse> => ({
        header,
        users: stateMachine.auth.userNames(),
      })),
    ),
    UserDelete: unary(
      change(context, ({ name: user }: wire.AuthUserDeleteRequest) => ({
        type: 'user-delete',
        user,
      })),
    ),
    UserChangePassword: unary(
      change(context, async (request: wire.AuthUserChangePasswordRequest, call) => {
        const current = stateMachine.auth.user(request.name)?.passwordHash ?? null
        // As in etcd, no hash is stored for an empty password, so that nobody can log in.
        const isCleared = request.password === '' && request.hashedPassword === ''
        const passwordHash = isCleared ? '' : await hashToStore(request, current, call)
        return { type: 'user-change-password', user: request.name, passwordHash }
      }),
    ),
    UserGrantRole: unary(
      change(context, ({ user, role }: wire.AuthUserGrantRoleRequest) => ({
        type: 'user-grant-role',
        user,
        role,
      })),
    ),
    UserRevokeRole: unary(
      change(context, ({ name: user, role }: wire.AuthUserRevokeRoleRequest) => ({
        type: 'user-revoke-role',
        user,
        role,
      })),
    ),
  }
}

function roles(context: ServiceContext): Record<string, Method> {
  const { stateMachine } = context.options
  return {
    RoleAdd: unary(
      change(context, ({ name: role }: wire.AuthRoleAddRequest) => ({ type: 'role-add', role })),
    ),
    RoleGet: unary(
      read(
        context,
        (header, { role: name }: wire.AuthRoleGetRequest): Init<wire.AuthRoleGetResponse> => {
          const role = stateMachine.auth.role(name)
          if (role === null) throw errors.kvError('ROLE_NOT_FOUND')
          return { header, perm: name === ROOT ? [EVERYTHING] : role.permissions.map(permissionTo) }
        },
      ),
    ),
    RoleList: unary(
      read(context, (header): Init<wire.AuthRoleListResponse> => ({
        header,
        roles: stateMachine.auth.roleNames(),
      })),
    ),
    RoleDelete: unary(
      change(context, ({ role }: wire.AuthRoleDeleteRequest) => ({ type: 'role-delete', role })),
    ),
    RoleGrantPermission: unary(
      async ({ name: role, perm }: wire.AuthRoleGrantPermissionRequest, call) => {
        if (perm === null) throw errors.permissionNotGiven
        const permission = knownPermission(perm)
        return {
          header: context.header(await grantPermission(context, { role, permission }, call)),
        }
      },
    ),
    RoleRevokePermission: unary(
      change(context, ({ role, key, range_end }: wire.AuthRoleRevokePermissionRequest) => ({
        type: 'role-revoke-permission',
        role,
        interval: { key: bytes(key), rangeEnd: bytes(range_end) },
      })),
    ),
  }
}

/**
 * Creates a handler for a method that modifies users or roles. Its response contains only a header.
 */
function change<Request>(
  context: ServiceContext,
  toRequest: (request: Request, call: Cancellable) => AuthRequest | Promise<AuthRequest>,
) {
  return async (request: Request, call: Cancellable): Promise<Init<wire.AuthEnableResponse>> => {
    const command = encodeCommand({ type: 'auth', request: await toRequest(request, call) })
    const { revision } = outcome(await context.propose(command, call), 'auth')
    return { header: context.header(revision) }
  }
}

/** Defines a method that reads users or roles. As in etcd, the read is linearizable. */
function read<Request, Response>(
  context: ServiceContext,
  answer: (header: wire.ResponseHeader, request: Request) => Response,
) {
  return async (request: Request, call: Cancellable): Promise<Response> => {
    await context.readBarrier(call)
    return answer(context.header(context.options.stateMachine.revision), request)
  }
}

/**
 * Wraps the login handler so that temporary failures use a non-standard error message. When etcd's
 * Go client logs in again to resume a watch, it treats every standard etcd error as fatal and
 * closes the watch, whatever the status code.
 */
function retryable<Request, Response>(handle: UnaryHandler<Request, Response>) {
  return async (request: Request, call: Call): Promise<Response> => {
    try {
      return await handle(request, call)
    } catch (error) {
      throw errors.isTemporary(errors.unexpected(error)) ? errors.authUnavailable : error
    }
  }
}

/**
 * Handles a login. The password is verified on this member and never written to the Raft log. If
 * users or roles change before the token is issued, the password is verified again.
 */
function authenticate(context: ServiceContext, passwordHashes: Passwords) {
  const { stateMachine } = context.options
  return async (
    { name, password }: wire.AuthenticateRequest,
    call: Cancellable,
  ): Promise<Init<wire.AuthenticateResponse>> => {
    for (;;) {
      await context.readBarrier(call)
      const { enabled, revision } = stateMachine.auth
      if (!enabled) throw errors.authNotEnabled
      const user = stateMachine.auth.user(name)
      if (user?.noPassword === true) throw errors.noPasswordUser
      const isRight = await passwordHashes.matches(password, user?.passwordHash || null, call)
      if (!isRight) throw errors.authFailed
      const token = await context.tokens.issue(name, revision, call)
      if (token !== null) return { header: context.header(stateMachine.revision), token }
    }
  }
}

/** The root role's implicit permission. */
const EVERYTHING: wire.Permission = permissionTo({
  type: 'readwrite',
  key: new Uint8Array(0),
  rangeEnd: Uint8Array.of(0),
})

function knownPermission(from: wire.Permission): Permission {
  const permission = permissionFrom(from)
  if (permission === null) throw errors.invalidAuthManagement
  return permission
}
