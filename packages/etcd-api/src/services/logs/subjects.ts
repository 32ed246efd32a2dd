/**
 * Defines which requests are audited and which fields are logged. Fields are allowlisted to keep
 * values, passwords and tokens out of the logs.
 */
import { type Int64, toSafeInteger, toUnsigned } from '@coracle/etcd-protocol'
import { formatKey } from '@coracle/etcd-protocol/internal'
import * as wire from '@coracle/etcd-protocol/wire'
import type { Auth } from '@coracle/kv-state-machine'
import { txnWrites } from '../access/method-permissions.ts'

type Subject = Readonly<Record<string, unknown>>

export type KeyFormatter = (key: Uint8Array) => string

interface WithKeys {
  /** Formats a key for logging, redacting it if necessary. */
  readonly toKeyText: KeyFormatter
}

/** Context available when describing a request. */
export interface DescribeContext<Response = never> extends WithKeys {
  /** Null if the call failed. */
  readonly response: Response | null
  /** Maximum number of list items to log. */
  readonly maxItems: number
  readonly auth: Auth
}

type Describe = (request: never, context: DescribeContext) => Subject | undefined

export interface Topic {
  readonly describe: Describe
  /** Whether to audit the request when it is allowed. Denied requests are always audited. */
  readonly isAudited: (request: never) => boolean
}

export const MAX_TEXT_BYTES = 256

/**
 * Escapes a string or key for logging. Long input is truncated and ends with `\...`, a sequence
 * that escaping never produces.
 */
export function toText(text: Uint8Array | string): string {
  const bytes = typeof text === 'string' ? Buffer.from(text.slice(0, MAX_TEXT_BYTES + 1)) : text
  if (bytes.length > MAX_TEXT_BYTES) return `${formatKey(bytes.subarray(0, MAX_TEXT_BYTES))}\\...`
  return formatKey(bytes)
}

const nothing: Describe = () => undefined
const read = (describe: Describe): Topic => ({ describe, isAudited: () => false })
const audited = (describe: Describe): Topic => ({ describe, isAudited: () => true })

/**
 * The logging rules for each method, keyed by method name. `MoveLeader` exists in two services, and
 * both use the same entry.
 */
const TOPICS: Readonly<Record<string, Topic>> = {
  Range: read(ofRange),
  RangeStream: read(ofInterval),
  Put: audited(ofPut),
  DeleteRange: audited(ofDelete),
  Txn: { describe: ofTxn, isAudited: txnWrites },
  Compact: audited(({ revision }: wire.CompactionRequest) => ({
    revision: toSafeInteger(revision),
  })),
  Watch: read(({ create_request: asked }: Partial<wire.WatchRequest>, { toKeyText }) =>
    asked ? ofInterval(asked, { toKeyText }) : undefined,
  ),
  LeaseGrant: audited(ofGrant),
  LeaseRevoke: audited(ofLease),
  LeaseKeepAlive: read(ofLease),
  LeaseTimeToLive: read(ofLease),
  MemberAdd: audited(ofNewMember),
  MemberAddWithPromotion: audited((request: wire.MemberAddRequest, context) => ({
    ...ofNewMember(request, context),
    learner: true,
  })),
  MemberRemove: audited(ofMember),
  MemberUpdate: audited(({ ID, peerURLs }: wire.MemberUpdateRequest, { maxItems }) => ({
    member: toHex(ID),
    urls: toUrls(peerURLs, maxItems),
  })),
  MemberPromote: audited(ofMember),
  Alarm: {
    describe: ({ action, memberID, alarm }: wire.AlarmRequest) => ({
      action: findName(wire.AlarmRequest_AlarmAction, action),
      alarm: findName(wire.AlarmType, alarm),
      member: toHex(memberID),
    }),
    isAudited: ({ action }: wire.AlarmRequest) => action !== wire.AlarmRequest_AlarmAction.GET,
  },
  Defragment: audited(nothing),
  // Read-only, but audited because it exposes all keys and password hashes.
  Snapshot: audited(nothing),
  MoveLeader: audited(({ targetID }: wire.MoveLeaderRequest) => ({ member: toHex(targetID) })),
  Downgrade: audited(({ action, version }: wire.DowngradeRequest) => ({
    action: findName(wire.DowngradeRequest_DowngradeAction, action),
    version: toText(version),
  })),
  AuthEnable: audited(nothing),
  AuthDisable: audited(nothing),
  Authenticate: audited(ofLogin),
  UserAdd: audited(ofUser),
  UserGet: read(ofUser),
  UserDelete: audited(ofUser),
  UserChangePassword: audited(ofUser),
  UserGrantRole: audited(({ user, role }: wire.AuthUserGrantRoleRequest) => ({
    user: toText(user),
    role: toText(role),
  })),
  UserRevokeRole: audited(({ name, role }: wire.AuthUserRevokeRoleRequest) => ({
    user: toText(name),
    role: toText(role),
  })),
  RoleAdd: audited(({ name }: wire.AuthRoleAddRequest) => ({ role: toText(name) })),
  RoleGet: read(ofRole),
  RoleDelete: audited(ofRole),
  RoleGrantPermission: audited(
    ({ name, perm }: wire.AuthRoleGrantPermissionRequest, { toKeyText }) => ({
      role: toText(name),
      ...(perm && {
        access: findName(wire.Permission_Type, perm.permType),
        ...ofInterval(perm, { toKeyText }),
      }),
    }),
  ),
  RoleRevokePermission: audited((request: wire.AuthRoleRevokePermissionRequest, { toKeyText }) => ({
    ...ofRole(request),
    ...ofInterval(request, { toKeyText }),
  })),
  Follow: audited(({ following }: wire.FollowRequest) => ({ following })),
  Transition: audited(({ phase }: wire.TransitionRequest) => ({ phase: toText(phase) })),
  Replay: audited(nothing),
  Usage: read(ofPrefix),
  Deletions: read(ofPrefix),
  Versions: read(ofKey),
  Lock: audited(ofQueue),
  Unlock: audited(ofKey),
  Campaign: audited(ofQueue),
  Proclaim: audited(ofLeader),
  Leader: read(ofName),
  Observe: read(ofName),
  Resign: audited(ofLeader),
}

/** The default for methods with no logged fields. */
export const NO_TOPIC: Topic = read(nothing)

export function findTopic(method: string): Topic {
  return TOPICS[method] ?? NO_TOPIC
}

function ofKey({ key }: { readonly key: Uint8Array }, { toKeyText }: WithKeys): Subject {
  return { key: toKeyText(key) }
}

function ofPrefix({ prefix }: wire.PrefixRequest, { toKeyText }: WithKeys): Subject {
  return { prefix: toKeyText(prefix) }
}

function ofInterval(
  { key, range_end }: Pick<wire.RangeRequest, 'key' | 'range_end'>,
  { toKeyText }: WithKeys,
): Subject {
  return { key: toKeyText(key), end: range_end.length === 0 ? undefined : toKeyText(range_end) }
}

function ofRange(
  request: wire.RangeRequest,
  { response, toKeyText }: DescribeContext<Partial<wire.RangeResponse>>,
): Subject {
  return {
    ...ofInterval(request, { toKeyText }),
    limit: toSafeInteger(request.limit) || undefined,
    count: response ? toSafeInteger(response.count) : undefined,
  }
}

function ofPut({ key, value, lease }: wire.PutRequest, { toKeyText }: WithKeys): Subject {
  return { key: toKeyText(key), bytes: value.length, lease: toLeaseId(lease) }
}

function ofDelete(
  request: wire.DeleteRangeRequest,
  {
    response,
    toKeyText,
  }: Pick<DescribeContext<Partial<wire.DeleteRangeResponse>>, 'response' | 'toKeyText'>,
): Subject {
  return {
    ...ofInterval(request, { toKeyText }),
    deleted: response ? toSafeInteger(response.deleted) : undefined,
  }
}

type TxnAnswer = Partial<wire.TxnResponse> | null

/**
 * Returns the log fields for a transaction. Only writes are listed, unless the transaction is
 * read-only.
 */
function ofTxn(
  request: wire.TxnRequest,
  { response, maxItems, toKeyText }: DescribeContext<TxnAnswer>,
): Subject {
  const hasWrites = txnWrites(request)
  const operations: Subject[] = []
  let omitted = 0
  visitOperations(request, response, (operation, result) => {
    if (hasWrites && operation.request_range) return
    if (operations.length < maxItems) operations.push(ofOperation(operation, result, toKeyText))
    else omitted += 1
  })
  const succeeded = response ? response.succeeded === true : undefined
  return { succeeded, operations, omitted: omitted || undefined }
}

/**
 * Visits the operations in the branch that was executed. If the call failed, that branch is
 * unknown, so both are visited.
 */
function visitOperations(
  { success, failure }: wire.TxnRequest,
  response: TxnAnswer,
  visit: (operation: wire.RequestOp, result: wire.ResponseOp | undefined) => void,
): void {
  const branches = response ? [response.succeeded ? success : failure] : [success, failure]
  for (const branch of branches)
    branch.forEach((operation, at) => {
      const { request_txn: nested } = operation
      const result = response?.responses?.[at]
      if (nested) visitOperations(nested, result?.response_txn ?? null, visit)
      else visit(operation, result)
    })
}

function ofOperation(
  { request_put, request_delete_range, request_range }: wire.RequestOp,
  result: wire.ResponseOp | undefined,
  toKeyText: KeyFormatter,
): Subject {
  if (request_put) return { type: 'put', ...ofPut(request_put, { toKeyText }) }
  const response = result?.response_delete_range ?? null
  if (request_delete_range)
    return { type: 'delete', ...ofDelete(request_delete_range, { response, toKeyText }) }
  return request_range ? { type: 'get', ...ofInterval(request_range, { toKeyText }) } : {}
}

function ofLease({ ID }: { readonly ID: Int64 }): Subject {
  return { lease: toLeaseId(ID) }
}

function ofGrant(
  request: wire.LeaseGrantRequest,
  { response }: DescribeContext<wire.LeaseGrantResponse>,
): Subject {
  const { ID, TTL } = response ?? request
  return { lease: toLeaseId(ID), ttl: toSafeInteger(TTL) }
}

function ofMember({ ID }: { readonly ID: Int64 }): Subject {
  return { member: toHex(ID) }
}

function ofNewMember(
  { peerURLs, isLearner }: wire.MemberAddRequest,
  { response, maxItems }: DescribeContext<wire.MemberAddResponse>,
): Subject {
  const member = toHex(response?.member?.ID ?? 0)
  return { member, urls: toUrls(peerURLs, maxItems), learner: isLearner }
}

/**
 * Returns the log fields for a login. An unknown user name is not logged, because it is often a
 * password typed into the wrong field.
 */
function ofLogin(
  request: wire.AuthenticateRequest,
  { auth }: DescribeContext,
): Subject | undefined {
  return auth.user(request.name) === null ? undefined : ofUser(request)
}

function ofUser({ name }: { readonly name: string }): Subject {
  return { user: toText(name) }
}

function ofRole({ role }: { readonly role: string }): Subject {
  return { role: toText(role) }
}

function ofName({ name }: wire.LeaderRequest): Subject {
  return { name: toText(name) }
}

function ofQueue({ name, lease }: wire.LockRequest): Subject {
  return { name: toText(name), lease: toLeaseId(lease) }
}

function ofLeader({ leader }: wire.ResignRequest, keys: WithKeys): Subject | undefined {
  return leader ? ofKey(leader, keys) : undefined
}

/** Strips credentials from the URLs. */
function toUrls(urls: readonly string[], maxItems: number): string[] {
  return urls.slice(0, maxItems).map((url) => {
    const scheme = /^\w+:\/\//.exec(url)?.[0] ?? ''
    return toText(scheme + url.slice(Math.max(scheme.length, url.lastIndexOf('@') + 1)))
  })
}

/** Formats an id in hexadecimal, like etcdctl. Returns undefined for 0 (unset). */
function toHex(id: Int64): string | undefined {
  return toSafeInteger(id) === 0 ? undefined : toUnsigned(id).toString(16)
}

function toLeaseId(id: Int64): string | undefined {
  return toHex(id)?.padStart(16, '0')
}

function findName(names: Readonly<Record<string, number>>, value: number): string | undefined {
  return Object.keys(names).find((name) => names[name] === value)
}
