/**
 * Defines the permission that each method requires when authentication is enabled. Every method
 * must be listed here, or the server fails to start.
 */
import { intervalOf } from '@coracle/etcd-client/internal'
import { type MethodSchema, toBigInt } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type { Access, AuthErrorCode, KvStateMachine } from '@coracle/kv-state-machine'
import type { EtcdLimits } from '../options/limits.ts'
import {
  deleteRangeRequest,
  isLongTxn,
  isReadOnly,
  putRequest,
  txnRequest,
} from '../../protocol/kv-requests.ts'

/** State available to permission checks. */
interface CheckContext {
  readonly limits: EtcdLimits
  readonly stateMachine: KvStateMachine
}

/**
 * Returns an error code if the request is denied, or null. Throws an EtcdError if it is invalid.
 */
export type Check = (access: Access, request: never, context: CheckContext) => AuthErrorCode | null

/** When and how a method's permission is checked. */
export type Rule =
  /** No authentication required. */
  | { readonly when: 'never' }
  /**
   * The state machine checks permissions when it applies the command, which includes the user's
   * identity. Unauthenticated requests are rejected earlier, before they reach the quota check or
   * the Raft log.
   */
  | { readonly when: 'applied'; readonly check: Check }
  /** The method delegates to other methods, which perform their own checks. */
  | { readonly when: 'delegated' }
  /** Checked before the method runs. Its response must not depend on a later state. */
  | ({ readonly when: 'before'; readonly check: Check } & Freshness)
  /**
   * Checked before the read, and again afterwards if authentication, users or roles have changed.
   */
  | {
      readonly when: 'reading'
      readonly check: Check
      /** A request that writes is not checked again, because it has taken effect. */
      readonly writes?: (request: never, context: CheckContext) => boolean
      /** Checks the keys in the response, if the request alone does not determine them. */
      readonly checkResponse?: Check
    }
  /** Checked for each request of the stream. */
  | ({ readonly when: 'each-message'; readonly check: Check } & Freshness)

interface Freshness {
  /**
   * Whether the member must catch up with the leader before the check. Required if the request acts
   * on other members and they do not check it, because a lagging member has outdated permissions.
   */
  readonly catchesUp?: true
}

const unauthenticated: Rule = { when: 'never' }
const delegated: Rule = { when: 'delegated' }
const root = before((access) => access.root())
const currentRoot: Rule = { when: 'before', check: (access) => access.root(), catchesUp: true }
const readAsUser = reading((access) => access.user())
const readAsRoot = reading((access) => access.root())
const readRange: Rule = reading((access, { key, range_end }: wire.RangeRequest) =>
  // Skip the permission check for an empty key. The handler rejects that request as invalid.
  key.length === 0 ? null : access.read({ key, rangeEnd: range_end }),
)
const readPrefix: Rule = reading((access, { prefix }: wire.PrefixRequest) => {
  const { key, range_end } = intervalOf({ prefix })
  return access.read({ key, rangeEnd: range_end })
})

const RULES: Readonly<Record<string, Readonly<Record<string, Rule>>>> = {
  'etcdserverpb.KV': {
    Range: readRange,
    RangeStream: readRange,
    Put: applied(putRequest),
    DeleteRange: applied(deleteRangeRequest),
    Txn: { when: 'reading', check: readTxn, writes: txnWrites },
    Compact: applied(),
  },
  'etcdserverpb.Watch': { Watch: eachMessage(watch) },
  'etcdserverpb.Lease': {
    LeaseGrant: applied(),
    LeaseRevoke: applied(),
    LeaseKeepAlive: eachMessage((access, { ID }: wire.LeaseKeepAliveRequest) =>
      access.keysOfLease(toBigInt(ID), 'write'),
    ),
    LeaseTimeToLive: { when: 'reading', check: readLease, checkResponse: readListedKeys },
    LeaseLeases: reading(allLeases),
  },
  'etcdserverpb.Cluster': {
    MemberAdd: currentRoot,
    MemberRemove: currentRoot,
    MemberUpdate: currentRoot,
    MemberList: readAsUser,
    MemberPromote: currentRoot,
  },
  'etcdserverpb.Maintenance': {
    Alarm: {
      when: 'reading',
      check: (access, request) => (changesAlarm(request) ? access.root() : access.user()),
      writes: changesAlarm,
    },
    Status: readAsUser,
    Defragment: root,
    Hash: readAsRoot,
    HashKV: readAsRoot,
    Snapshot: readAsRoot,
    MoveLeader: root,
    Downgrade: currentRoot,
  },
  'etcdserverpb.Auth': {
    AuthEnable: root,
    AuthDisable: root,
    AuthStatus: unauthenticated,
    Authenticate: unauthenticated,
    UserAdd: root,
    UserGet: reading((access, { name }: wire.AuthUserGetRequest) => access.seeUser(name)),
    UserList: readAsRoot,
    UserDelete: root,
    UserChangePassword: root,
    UserGrantRole: root,
    UserRevokeRole: root,
    RoleAdd: root,
    RoleGet: reading((access, { role }: wire.AuthRoleGetRequest) => access.seeRole(role)),
    RoleList: readAsRoot,
    RoleDelete: root,
    RoleGrantPermission: root,
    RoleRevokePermission: root,
  },
  'coracle.Cluster': { MemberAddWithPromotion: currentRoot },
  'coracle.Migration': {
    Follow: currentRoot,
    State: readAsRoot,
    Transition: currentRoot,
    Replay: { when: 'each-message', check: (access) => access.root(), catchesUp: true },
  },
  'coracle.Inspection': {
    Usage: readPrefix,
    Deletions: readPrefix,
    Versions: reading((access, { key }: wire.VersionsRequest) =>
      access.read({ key, rangeEnd: new Uint8Array(0) }),
    ),
    Report: readAsUser,
    Limits: readAsUser,
    // Requires root, because the response reveals the keys and client addresses of all users.
    Activity: readAsRoot,
    MoveLeader: currentRoot,
  },
  'v3lockpb.Lock': { Lock: delegated, Unlock: delegated },
  'v3electionpb.Election': {
    Campaign: delegated,
    Proclaim: delegated,
    Leader: delegated,
    Observe: delegated,
    Resign: delegated,
  },
  'grpc.reflection.v1.ServerReflection': { ServerReflectionInfo: eachMessage(() => null) },
  'grpc.reflection.v1alpha.ServerReflection': { ServerReflectionInfo: eachMessage(() => null) },
  'grpc.health.v1.Health': { Check: unauthenticated, Watch: unauthenticated },
}

/** Throws a TypeError if the method has no rule. */
export function findRule({ service, method }: MethodSchema): Rule {
  const rule = RULES[service]?.[method]
  if (rule === undefined) throw new TypeError(`no permission rule for ${service}/${method}`)
  return rule
}

/**
 * Checks permissions for a read-only transaction. For a transaction that writes, this only rejects
 * unauthenticated callers, and the state machine does the full check.
 */
function readTxn(
  access: Access,
  request: wire.TxnRequest,
  { limits }: CheckContext,
): AuthErrorCode | null {
  // Avoid converting a large transaction here if possible, because that would block the event loop.
  // The handler validates it in batches.
  if (isLongTxn(request) && access.user() === 'USER_EMPTY') return 'USER_EMPTY'
  if (isLongTxn(request) && txnWrites(request)) return null
  const asked = txnRequest(request, limits.maxTxnOps)
  return isReadOnly(asked) || access.user() === 'USER_EMPTY' ? access.txn(asked) : null
}

export function txnWrites({ success, failure }: wire.TxnRequest): boolean {
  return [success, failure].some((list) => list.some(({ request_range }) => !request_range))
}

/**
 * Requires read permission for the watched range. `Access` itself handles a `range_end` that means
 * "no upper bound".
 */
function watch(access: Access, { create_request }: wire.WatchRequest): AuthErrorCode | null {
  if (!create_request) return null
  const key = create_request.key.length === 0 ? ZERO : create_request.key
  return access.read({ key, rangeEnd: create_request.range_end })
}

const ZERO = Uint8Array.of(0)

function readLease(
  access: Access,
  { ID, keys }: wire.LeaseTimeToLiveRequest,
): AuthErrorCode | null {
  return keys ? access.keysOfLease(toBigInt(ID), 'read') : access.user()
}

/** Keys can be attached to a lease, and detached again, while the request waits. */
function readListedKeys(
  access: Access,
  { keys }: wire.LeaseTimeToLiveResponse,
): AuthErrorCode | null {
  if (access.root() === null) return null
  for (const key of keys) {
    const refusal = access.read({ key, rangeEnd: new Uint8Array(0) })
    if (refusal !== null) return refusal
  }
  return null
}

function changesAlarm({ action }: wire.AlarmRequest): boolean {
  return action !== wire.AlarmRequest_AlarmAction.GET
}

/** As in etcd, listing leases requires read permission for every key attached to any lease. */
function allLeases(
  access: Access,
  _request: object,
  { stateMachine }: CheckContext,
): AuthErrorCode | null {
  const refusal = access.user()
  if (refusal !== null || access.root() === null) return refusal
  for (const id of stateMachine.currentLeases.keys()) {
    const hidden = access.keysOfLease(id, 'read')
    if (hidden !== null) return hidden
  }
  return null
}

type CheckOf<Request> = (
  access: Access,
  request: Request,
  context: CheckContext,
) => AuthErrorCode | null

/**
 * Creates the rule for a method that the state machine authorizes. The request is validated first,
 * because etcd reports validation errors before authentication errors.
 */
function applied(validate?: (request: never) => unknown): Rule {
  const check: Check = (access, request) => {
    validate?.(request)
    return access.user()
  }
  return { when: 'applied', check }
}

function before<Request>(check: CheckOf<Request>): Rule {
  return { when: 'before', check }
}

function reading<Request>(check: CheckOf<Request>): Rule {
  return { when: 'reading', check }
}

function eachMessage<Request>(check: CheckOf<Request>): Rule {
  return { when: 'each-message', check }
}
