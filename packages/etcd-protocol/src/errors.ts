/**
 * Client-facing errors, with etcd's status codes and messages.
 *
 * Clients match on the messages, so they are part of the protocol.
 */
import { Code } from './code.ts'
import { brandClass } from './package-instances.ts'

/** An error with a gRPC status code and an etcd error message. */
export class EtcdError extends Error {
  static {
    brandClass(this, 'EtcdError')
  }

  override readonly name = 'EtcdError'
  /** A gRPC status code. */
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

/**
 * Creates an immutable error without a stack trace. Capturing a stack trace would take longer than
 * handling the request.
 */
export function refusal(code: number, message: string): EtcdError {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  const error = new EtcdError(code, message)
  Error.stackTraceLimit = stackTraceLimit
  return Object.freeze(error)
}

const INVALID = Code.INVALID_ARGUMENT
const PRECONDITION = Code.FAILED_PRECONDITION
const OUT_OF_RANGE = Code.OUT_OF_RANGE
const UNAVAILABLE = Code.UNAVAILABLE

export const emptyKey: EtcdError = refusal(INVALID, 'etcdserver: key is not provided')
export const keyNotFound: EtcdError = refusal(INVALID, 'etcdserver: key not found')
export const valueProvided: EtcdError = refusal(INVALID, 'etcdserver: value is provided')
export const leaseProvided: EtcdError = refusal(INVALID, 'etcdserver: lease is provided')
export const tooManyOperations: EtcdError = refusal(
  INVALID,
  'etcdserver: too many operations in txn request',
)
export const duplicateKey: EtcdError = refusal(
  INVALID,
  'etcdserver: duplicate key given in txn request',
)
export const invalidSortOption: EtcdError = refusal(INVALID, 'etcdserver: invalid sort option')
export const requestTooLarge: EtcdError = refusal(INVALID, 'etcdserver: request is too large')
export const leaseNotFound: EtcdError = refusal(
  Code.NOT_FOUND,
  'etcdserver: requested lease not found',
)
export const leaseExists: EtcdError = refusal(PRECONDITION, 'etcdserver: lease already exists')
export const leaseTtlTooLarge: EtcdError = refusal(OUT_OF_RANGE, 'etcdserver: too large lease TTL')
export const noSpace: EtcdError = refusal(
  Code.RESOURCE_EXHAUSTED,
  'etcdserver: mvcc: database space exceeded',
)
/**
 * Returned when a client reads a large response so slowly that the remaining data is compacted or
 * replaced. The request is safe to retry.
 */
export const responseExpired: EtcdError = refusal(
  UNAVAILABLE,
  'etcdserver: response was read too slowly, its data is no longer available; retry',
)
export const tooManyRequests: EtcdError = refusal(
  Code.RESOURCE_EXHAUSTED,
  'etcdserver: too many requests',
)
export const notSupportedForLearner: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: rpc not supported for learner',
)
export const compacted: EtcdError = refusal(
  OUT_OF_RANGE,
  'etcdserver: mvcc: required revision has been compacted',
)
export const futureRevision: EtcdError = refusal(
  OUT_OF_RANGE,
  'etcdserver: mvcc: required revision is a future revision',
)
export const corrupt: EtcdError = refusal(Code.DATA_LOSS, 'etcdserver: corrupt cluster')
export const memberNotFound: EtcdError = refusal(Code.NOT_FOUND, 'etcdserver: member not found')
export const badMemberUrls: EtcdError = refusal(
  INVALID,
  'etcdserver: given member URLs are invalid',
)
export const peerUrlExists: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: Peer URLs already exists',
)
export const notEnoughStarted: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: re-configuration failed due to not enough started members',
)
export const unhealthy: EtcdError = refusal(UNAVAILABLE, 'etcdserver: unhealthy cluster')
export const notLearner: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: can only promote a learner member',
)
export const learnerNotReady: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: can only promote a learner member which is in sync with leader',
)
export const tooManyLearners: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: too many learner members in cluster',
)
export const notLeader: EtcdError = refusal(PRECONDITION, 'etcdserver: not leader')
export const badTransferee: EtcdError = refusal(PRECONDITION, 'etcdserver: bad leader transferee')
export const transferTimeout: EtcdError = refusal(
  Code.UNKNOWN,
  'etcdserver: request timed out, leader transfer took too long',
)
export const wrongDowngradeFormat: EtcdError = refusal(
  INVALID,
  'etcdserver: wrong downgrade target version format',
)
export const invalidDowngradeTarget: EtcdError = refusal(
  INVALID,
  'etcdserver: invalid downgrade target version',
)
export const downgradeInProgress: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: cluster has a downgrade job in progress',
)
export const downgradeUnsupported: EtcdError = refusal(
  Code.UNIMPLEMENTED,
  'etcdserver: downgrade is not supported: rolling back Coracle needs no command, see reference/upgrade.md in its manual; nothing was changed',
)
export const noDowngrade: EtcdError = refusal(PRECONDITION, 'etcdserver: no inflight downgrade job')
export const leaderMissing: EtcdError = refusal(Code.UNKNOWN, '"leader" field must be provided')
export const electionNoLeader: EtcdError = refusal(Code.UNKNOWN, 'election: no leader')
export const electionNotLeader: EtcdError = refusal(Code.UNKNOWN, 'election: not leader')
export const sessionExpired: EtcdError = refusal(Code.UNKNOWN, 'mutex: session is expired')
export const noLeader: EtcdError = refusal(UNAVAILABLE, 'etcdserver: no leader')
export const leaderChanged: EtcdError = refusal(UNAVAILABLE, 'etcdserver: leader changed')
export const stopped: EtcdError = refusal(UNAVAILABLE, 'etcdserver: server stopped')
export const timeout: EtcdError = refusal(UNAVAILABLE, 'etcdserver: request timed out')
export const timeoutLeaderFailure: EtcdError = refusal(
  UNAVAILABLE,
  'etcdserver: request timed out, possibly due to previous leader failure',
)
export const timeoutConnectionLost: EtcdError = refusal(
  UNAVAILABLE,
  'etcdserver: request timed out, possibly due to connection lost',
)
export const following: EtcdError = refusal(
  UNAVAILABLE,
  'etcdserver: the cluster follows another one, and accepts writes when the migration ends',
)
export const leasesMoved: EtcdError = refusal(
  UNAVAILABLE,
  'etcdserver: the leases have moved to another cluster, renew them there',
)
export const migrationConflict: EtcdError = refusal(
  Code.ABORTED,
  'etcdserver: the migration is in another phase or at another revision',
)
export const invalidMigration: EtcdError = refusal(
  INVALID,
  'etcdserver: invalid phase, lease or order of revisions in a migration request',
)
/**
 * Sent to close a watch when users or roles change. The client must create the watch again, so its
 * permissions are rechecked.
 */
export const accessChanged: EtcdError = refusal(
  UNAVAILABLE,
  'etcdserver: users or roles changed, watch again',
)
export const authUnavailable: EtcdError = refusal(
  UNAVAILABLE,
  'etcdserver: authentication is temporarily unavailable, retry',
)
export const canceled: EtcdError = refusal(Code.CANCELLED, 'context canceled')
export const streamWithSort: EtcdError = refusal(
  Code.UNIMPLEMENTED,
  'RangeStream does not support custom sort orders',
)
export const streamWithFilters: EtcdError = refusal(
  Code.UNIMPLEMENTED,
  'RangeStream does not support revision filters',
)

export const userEmpty: EtcdError = refusal(INVALID, 'etcdserver: user name is empty')
export const roleEmpty: EtcdError = refusal(INVALID, 'etcdserver: role name is empty')
export const authFailed: EtcdError = refusal(
  INVALID,
  'etcdserver: authentication failed, invalid user ID or password',
)
export const permissionNotGiven: EtcdError = refusal(INVALID, 'etcdserver: permission not given')
export const invalidAuthManagement: EtcdError = refusal(
  INVALID,
  'etcdserver: invalid auth management',
)
export const authOldRevision: EtcdError = refusal(
  INVALID,
  'etcdserver: revision of auth store is old',
)
export const permissionDenied: EtcdError = refusal(
  Code.PERMISSION_DENIED,
  'etcdserver: permission denied',
)
export const authNotEnabled: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: authentication is not enabled',
)
export const invalidAuthToken: EtcdError = refusal(
  Code.UNAUTHENTICATED,
  'etcdserver: invalid auth token',
)
export const permissionNotGranted: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: permission is not granted to the role',
)
export const roleExists: EtcdError = refusal(PRECONDITION, 'etcdserver: role name already exists')
export const roleNotFound: EtcdError = refusal(PRECONDITION, 'etcdserver: role name not found')
export const roleNotGranted: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: role is not granted to the user',
)
export const rootRoleNotGranted: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: root user does not have root role',
)
export const rootUserNotFound: EtcdError = refusal(
  PRECONDITION,
  'etcdserver: root user does not exist',
)
export const userExists: EtcdError = refusal(PRECONDITION, 'etcdserver: user name already exists')
export const userNotFound: EtcdError = refusal(PRECONDITION, 'etcdserver: user name not found')
/** etcd does not assign gRPC status codes to the following errors, so clients receive UNKNOWN. */
export const noPasswordUser: EtcdError = refusal(
  Code.UNKNOWN,
  'auth: authentication failed, password was given for no password user',
)
export const passwordTooLong: EtcdError = refusal(
  Code.UNKNOWN,
  'bcrypt: password length exceeds 72 bytes',
)
export const verifyOnly: EtcdError = refusal(
  Code.UNKNOWN,
  'auth: token signing attempted with verify-only key',
)

/** Watch creation errors, which are sent in `cancel_reason` instead of a gRPC status. */
export const emptyWatcherRange = 'mvcc: watcher range is empty'
export const duplicateWatchId = 'mvcc: duplicate watch ID provided on the WatchStream'

/**
 * Formats an error as grpc-go does: `rpc error: code = ... desc = ...`. Used for errors that are
 * sent in a response field.
 */
export function asReason({ code, message }: EtcdError): string {
  return `rpc error: code = ${GO_NAMES.get(code) ?? `Code(${code})`} desc = ${message}`
}

const GO_NAMES: ReadonlyMap<number, string> = new Map([
  [Code.UNKNOWN, 'Unknown'],
  [Code.INVALID_ARGUMENT, 'InvalidArgument'],
  [Code.PERMISSION_DENIED, 'PermissionDenied'],
  [Code.UNAVAILABLE, 'Unavailable'],
  [Code.UNAUTHENTICATED, 'Unauthenticated'],
])
