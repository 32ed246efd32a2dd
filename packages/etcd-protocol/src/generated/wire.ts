/**
 * Generated from the .proto files by `pnpm schema`: the messages as they are decoded.
 *
 * Absent fields decode to their zero value, or to null for message and oneof fields.
 */
import type { Int64 } from '../int64.ts'

export const Event_EventType = {
  PUT: 0,
  DELETE: 1,
} as const

export const Permission_Type = {
  READ: 0,
  WRITE: 1,
  READWRITE: 2,
} as const

export const AlarmType = {
  NONE: 0,
  NOSPACE: 1,
  CORRUPT: 2,
} as const

export const RangeRequest_SortOrder = {
  NONE: 0,
  ASCEND: 1,
  DESCEND: 2,
} as const

export const RangeRequest_SortTarget = {
  KEY: 0,
  VERSION: 1,
  CREATE: 2,
  MOD: 3,
  VALUE: 4,
} as const

export const Compare_CompareResult = {
  EQUAL: 0,
  GREATER: 1,
  LESS: 2,
  NOT_EQUAL: 3,
} as const

export const Compare_CompareTarget = {
  VERSION: 0,
  CREATE: 1,
  MOD: 2,
  VALUE: 3,
  LEASE: 4,
} as const

export const WatchCreateRequest_FilterType = {
  NOPUT: 0,
  NODELETE: 1,
} as const

export const AlarmRequest_AlarmAction = {
  GET: 0,
  ACTIVATE: 1,
  DEACTIVATE: 2,
} as const

export const DowngradeRequest_DowngradeAction = {
  VALIDATE: 0,
  ENABLE: 1,
  CANCEL: 2,
} as const

export const HealthCheckResponse_ServingStatus = {
  UNKNOWN: 0,
  SERVING: 1,
  NOT_SERVING: 2,
  SERVICE_UNKNOWN: 3,
} as const

export interface KeyValue {
  readonly key: Uint8Array
  readonly create_revision: Int64
  readonly mod_revision: Int64
  readonly version: Int64
  readonly value: Uint8Array
  readonly lease: Int64
}

export interface Event {
  readonly type: number
  readonly kv: KeyValue | null
  readonly prev_kv: KeyValue | null
}

export interface UserAddOptions {
  readonly no_password: boolean
}

export interface User {
  readonly name: Uint8Array
  readonly password: Uint8Array
  readonly roles: readonly string[]
  readonly options: UserAddOptions | null
}

export interface Permission {
  readonly permType: number
  readonly key: Uint8Array
  readonly range_end: Uint8Array
}

export interface Role {
  readonly name: Uint8Array
  readonly keyPermission: readonly Permission[]
}

export interface Lease {
  readonly ID: Int64
  readonly TTL: Int64
  /** The remaining TTL in seconds. A value of 0 means that the full TTL remains. */
  readonly RemainingTTL: Int64
}

export interface ResponseHeader {
  readonly cluster_id: Int64
  readonly member_id: Int64
  readonly revision: Int64
  readonly raft_term: Int64
}

export interface RangeRequest {
  readonly key: Uint8Array
  readonly range_end: Uint8Array
  readonly limit: Int64
  readonly revision: Int64
  readonly sort_order: number
  readonly sort_target: number
  readonly serializable: boolean
  readonly keys_only: boolean
  readonly count_only: boolean
  readonly min_mod_revision: Int64
  readonly max_mod_revision: Int64
  readonly min_create_revision: Int64
  readonly max_create_revision: Int64
}

export interface RangeResponse {
  readonly header: ResponseHeader | null
  readonly kvs: readonly KeyValue[]
  readonly more: boolean
  readonly count: Int64
}

export interface RangeStreamResponse {
  readonly range_response: RangeResponse | null
}

export interface PutRequest {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly lease: Int64
  readonly prev_kv: boolean
  readonly ignore_value: boolean
  readonly ignore_lease: boolean
}

export interface PutResponse {
  readonly header: ResponseHeader | null
  readonly prev_kv: KeyValue | null
}

export interface DeleteRangeRequest {
  readonly key: Uint8Array
  readonly range_end: Uint8Array
  readonly prev_kv: boolean
}

export interface DeleteRangeResponse {
  readonly header: ResponseHeader | null
  readonly deleted: Int64
  readonly prev_kvs: readonly KeyValue[]
}

export interface RequestOp {
  readonly request_range: RangeRequest | null
  readonly request_put: PutRequest | null
  readonly request_delete_range: DeleteRangeRequest | null
  readonly request_txn: TxnRequest | null
  /** The member that is set. */
  readonly request?: 'request_range' | 'request_put' | 'request_delete_range' | 'request_txn'
}

export interface ResponseOp {
  readonly response_range: RangeResponse | null
  readonly response_put: PutResponse | null
  readonly response_delete_range: DeleteRangeResponse | null
  readonly response_txn: TxnResponse | null
  /** The member that is set. */
  readonly response?: 'response_range' | 'response_put' | 'response_delete_range' | 'response_txn'
}

export interface Compare {
  readonly result: number
  readonly target: number
  readonly key: Uint8Array
  readonly version: Int64 | null
  readonly create_revision: Int64 | null
  readonly mod_revision: Int64 | null
  readonly value: Uint8Array | null
  readonly lease: Int64 | null
  readonly range_end: Uint8Array
  /** The member that is set. */
  readonly target_union?: 'version' | 'create_revision' | 'mod_revision' | 'value' | 'lease'
}

export interface TxnRequest {
  readonly compare: readonly Compare[]
  readonly success: readonly RequestOp[]
  readonly failure: readonly RequestOp[]
}

export interface TxnResponse {
  readonly header: ResponseHeader | null
  readonly succeeded: boolean
  readonly responses: readonly ResponseOp[]
}

export interface CompactionRequest {
  readonly revision: Int64
  readonly physical: boolean
}

export interface CompactionResponse {
  readonly header: ResponseHeader | null
}

export interface WatchRequest {
  readonly create_request: WatchCreateRequest | null
  readonly cancel_request: WatchCancelRequest | null
  readonly progress_request: WatchProgressRequest | null
  /** The member that is set. */
  readonly request_union?: 'create_request' | 'cancel_request' | 'progress_request'
}

export interface WatchCreateRequest {
  readonly key: Uint8Array
  readonly range_end: Uint8Array
  readonly start_revision: Int64
  readonly progress_notify: boolean
  readonly filters: readonly number[]
  readonly prev_kv: boolean
  readonly watch_id: Int64
  readonly fragment: boolean
}

export interface WatchCancelRequest {
  readonly watch_id: Int64
}

export interface WatchProgressRequest {}

export interface WatchResponse {
  readonly header: ResponseHeader | null
  readonly watch_id: Int64
  readonly created: boolean
  readonly canceled: boolean
  readonly compact_revision: Int64
  readonly cancel_reason: string
  readonly fragment: boolean
  readonly events: readonly Event[]
}

export interface LeaseGrantRequest {
  readonly TTL: Int64
  readonly ID: Int64
}

export interface LeaseGrantResponse {
  readonly header: ResponseHeader | null
  readonly ID: Int64
  readonly TTL: Int64
  readonly error: string
}

export interface LeaseRevokeRequest {
  readonly ID: Int64
}

export interface LeaseRevokeResponse {
  readonly header: ResponseHeader | null
}

export interface LeaseKeepAliveRequest {
  readonly ID: Int64
}

export interface LeaseKeepAliveResponse {
  readonly header: ResponseHeader | null
  readonly ID: Int64
  readonly TTL: Int64
}

export interface LeaseTimeToLiveRequest {
  readonly ID: Int64
  readonly keys: boolean
}

export interface LeaseTimeToLiveResponse {
  readonly header: ResponseHeader | null
  readonly ID: Int64
  readonly TTL: Int64
  readonly grantedTTL: Int64
  readonly keys: readonly Uint8Array[]
}

export interface LeaseLeasesRequest {}

export interface LeaseStatus {
  readonly ID: Int64
}

export interface LeaseLeasesResponse {
  readonly header: ResponseHeader | null
  readonly leases: readonly LeaseStatus[]
}

export interface LeaseCheckpoint {
  readonly ID: Int64
  readonly remaining_TTL: Int64
}

export interface LeaseCheckpointRequest {
  readonly checkpoints: readonly LeaseCheckpoint[]
}

export interface LeaseCheckpointResponse {
  readonly header: ResponseHeader | null
}

export interface Member {
  readonly ID: Int64
  readonly name: string
  readonly peerURLs: readonly string[]
  readonly clientURLs: readonly string[]
  readonly isLearner: boolean
}

export interface MemberAddRequest {
  readonly peerURLs: readonly string[]
  readonly isLearner: boolean
}

export interface MemberAddResponse {
  readonly header: ResponseHeader | null
  readonly member: Member | null
  readonly members: readonly Member[]
}

export interface MemberRemoveRequest {
  readonly ID: Int64
}

export interface MemberRemoveResponse {
  readonly header: ResponseHeader | null
  readonly members: readonly Member[]
}

export interface MemberUpdateRequest {
  readonly ID: Int64
  readonly peerURLs: readonly string[]
}

export interface MemberUpdateResponse {
  readonly header: ResponseHeader | null
  readonly members: readonly Member[]
}

export interface MemberListRequest {
  readonly linearizable: boolean
}

export interface MemberListResponse {
  readonly header: ResponseHeader | null
  readonly members: readonly Member[]
}

export interface MemberPromoteRequest {
  readonly ID: Int64
}

export interface MemberPromoteResponse {
  readonly header: ResponseHeader | null
  readonly members: readonly Member[]
}

export interface AlarmRequest {
  readonly action: number
  readonly memberID: Int64
  readonly alarm: number
}

export interface AlarmMember {
  readonly memberID: Int64
  readonly alarm: number
}

export interface AlarmResponse {
  readonly header: ResponseHeader | null
  readonly alarms: readonly AlarmMember[]
}

export interface StatusRequest {}

export interface StatusResponse {
  readonly header: ResponseHeader | null
  readonly version: string
  readonly dbSize: Int64
  readonly leader: Int64
  readonly raftIndex: Int64
  readonly raftTerm: Int64
  readonly raftAppliedIndex: Int64
  readonly errors: readonly string[]
  readonly dbSizeInUse: Int64
  readonly isLearner: boolean
  readonly storageVersion: string
  readonly dbSizeQuota: Int64
  readonly downgradeInfo: DowngradeInfo | null
}

export interface DowngradeInfo {
  readonly enabled: boolean
  readonly targetVersion: string
}

export interface DefragmentRequest {}

export interface DefragmentResponse {
  readonly header: ResponseHeader | null
}

export interface HashRequest {}

export interface HashResponse {
  readonly header: ResponseHeader | null
  readonly hash: number
}

export interface HashKVRequest {
  readonly revision: Int64
}

export interface HashKVResponse {
  readonly header: ResponseHeader | null
  readonly hash: number
  readonly compact_revision: Int64
  readonly hash_revision: Int64
}

export interface SnapshotRequest {}

export interface SnapshotResponse {
  readonly header: ResponseHeader | null
  readonly remaining_bytes: Int64
  readonly blob: Uint8Array
  readonly version: string
}

export interface MoveLeaderRequest {
  readonly targetID: Int64
}

export interface MoveLeaderResponse {
  readonly header: ResponseHeader | null
}

export interface DowngradeRequest {
  readonly action: number
  readonly version: string
}

export interface DowngradeResponse {
  readonly header: ResponseHeader | null
  readonly version: string
}

export interface DowngradeVersionTestRequest {
  readonly ver: string
}

export interface AuthEnableRequest {}

export interface AuthDisableRequest {}

export interface AuthStatusRequest {}

export interface AuthenticateRequest {
  readonly name: string
  readonly password: string
}

export interface AuthUserAddRequest {
  readonly name: string
  readonly password: string
  readonly options: UserAddOptions | null
  readonly hashedPassword: string
}

export interface AuthUserGetRequest {
  readonly name: string
}

export interface AuthUserDeleteRequest {
  readonly name: string
}

export interface AuthUserChangePasswordRequest {
  readonly name: string
  readonly password: string
  readonly hashedPassword: string
}

export interface AuthUserGrantRoleRequest {
  readonly user: string
  readonly role: string
}

export interface AuthUserRevokeRoleRequest {
  readonly name: string
  readonly role: string
}

export interface AuthRoleAddRequest {
  readonly name: string
}

export interface AuthRoleGetRequest {
  readonly role: string
}

export interface AuthUserListRequest {}

export interface AuthRoleListRequest {}

export interface AuthRoleDeleteRequest {
  readonly role: string
}

export interface AuthRoleGrantPermissionRequest {
  readonly name: string
  readonly perm: Permission | null
}

export interface AuthRoleRevokePermissionRequest {
  readonly role: string
  readonly key: Uint8Array
  readonly range_end: Uint8Array
}

export interface AuthEnableResponse {
  readonly header: ResponseHeader | null
}

export interface AuthDisableResponse {
  readonly header: ResponseHeader | null
}

export interface AuthStatusResponse {
  readonly header: ResponseHeader | null
  readonly enabled: boolean
  readonly authRevision: Int64
}

export interface AuthenticateResponse {
  readonly header: ResponseHeader | null
  readonly token: string
}

export interface AuthUserAddResponse {
  readonly header: ResponseHeader | null
}

export interface AuthUserGetResponse {
  readonly header: ResponseHeader | null
  readonly roles: readonly string[]
}

export interface AuthUserDeleteResponse {
  readonly header: ResponseHeader | null
}

export interface AuthUserChangePasswordResponse {
  readonly header: ResponseHeader | null
}

export interface AuthUserGrantRoleResponse {
  readonly header: ResponseHeader | null
}

export interface AuthUserRevokeRoleResponse {
  readonly header: ResponseHeader | null
}

export interface AuthRoleAddResponse {
  readonly header: ResponseHeader | null
}

export interface AuthRoleGetResponse {
  readonly header: ResponseHeader | null
  readonly perm: readonly Permission[]
}

export interface AuthRoleListResponse {
  readonly header: ResponseHeader | null
  readonly roles: readonly string[]
}

export interface AuthUserListResponse {
  readonly header: ResponseHeader | null
  readonly users: readonly string[]
}

export interface AuthRoleDeleteResponse {
  readonly header: ResponseHeader | null
}

export interface AuthRoleGrantPermissionResponse {
  readonly header: ResponseHeader | null
}

export interface AuthRoleRevokePermissionResponse {
  readonly header: ResponseHeader | null
}

export interface LockRequest {
  readonly name: Uint8Array
  readonly lease: Int64
}

export interface LockResponse {
  readonly header: ResponseHeader | null
  readonly key: Uint8Array
}

export interface UnlockRequest {
  readonly key: Uint8Array
}

export interface UnlockResponse {
  readonly header: ResponseHeader | null
}

export interface CampaignRequest {
  readonly name: Uint8Array
  readonly lease: Int64
  readonly value: Uint8Array
}

export interface CampaignResponse {
  readonly header: ResponseHeader | null
  readonly leader: LeaderKey | null
}

export interface LeaderKey {
  readonly name: Uint8Array
  readonly key: Uint8Array
  readonly rev: Int64
  readonly lease: Int64
}

export interface LeaderRequest {
  readonly name: Uint8Array
}

export interface LeaderResponse {
  readonly header: ResponseHeader | null
  readonly kv: KeyValue | null
}

export interface ResignRequest {
  readonly leader: LeaderKey | null
}

export interface ResignResponse {
  readonly header: ResponseHeader | null
}

export interface ProclaimRequest {
  readonly leader: LeaderKey | null
  readonly value: Uint8Array
}

export interface ProclaimResponse {
  readonly header: ResponseHeader | null
}

export interface HealthCheckRequest {
  readonly service: string
}

export interface HealthCheckResponse {
  readonly status: number
}

export interface ServerReflectionRequest {
  readonly host: string
  readonly file_by_filename: string | null
  readonly file_containing_symbol: string | null
  readonly file_containing_extension: ExtensionRequest | null
  readonly all_extension_numbers_of_type: string | null
  readonly list_services: string | null
  /** The member that is set. */
  readonly message_request?:
    | 'file_by_filename'
    | 'file_containing_symbol'
    | 'file_containing_extension'
    | 'all_extension_numbers_of_type'
    | 'list_services'
}

export interface ExtensionRequest {
  readonly containing_type: string
  readonly extension_number: number
}

export interface ServerReflectionResponse {
  readonly valid_host: string
  readonly original_request: ServerReflectionRequest | null
  readonly file_descriptor_response: FileDescriptorResponse | null
  readonly all_extension_numbers_response: ExtensionNumberResponse | null
  readonly list_services_response: ListServiceResponse | null
  readonly error_response: ErrorResponse | null
  /** The member that is set. */
  readonly message_response?:
    | 'file_descriptor_response'
    | 'all_extension_numbers_response'
    | 'list_services_response'
    | 'error_response'
}

export interface FileDescriptorResponse {
  /** Encoded messages of type FileDescriptorProto. */
  readonly file_descriptor_proto: readonly Uint8Array[]
}

export interface ExtensionNumberResponse {
  readonly base_type_name: string
  readonly extension_number: readonly number[]
}

export interface ListServiceResponse {
  readonly service: readonly ServiceResponse[]
}

export interface ServiceResponse {
  readonly name: string
}

export interface ErrorResponse {
  readonly error_code: number
  readonly error_message: string
}

export interface FollowRequest {
  /** If true, the cluster accepts only writes that have the `coracle-migration` gRPC metadata. */
  readonly following: boolean
}

export interface FollowResponse {
  readonly header: ResponseHeader | null
}

export interface MigrationStateRequest {}

export interface MigrationState {
  readonly header: ResponseHeader | null
  /** The migration phase: `none`, `copied`, `following`, `switched` or `finished`. */
  readonly phase: string
  /** The number of phase changes so far. */
  readonly epoch: Int64
  /** The cluster's revision at the last phase change. */
  readonly revision: Int64
  /** The source cluster's ID, in hexadecimal. */
  readonly source: string
  /** The client URLs of the source cluster's members. */
  readonly source_urls: readonly string[]
}

export interface TransitionRequest {
  /** The new phase: `following`, `switched` or `finished`. */
  readonly phase: string
  /** The expected value of `MigrationState.epoch`. */
  readonly epoch: Int64
  /** The expected cluster revision, or 0 to skip this check. */
  readonly revision: Int64
  readonly source: string
  readonly source_urls: readonly string[]
}

export interface ReplayRequest {
  /** Leases to create or update before applying the events. */
  readonly granted: readonly LeaseGrantRequest[]
  /** The watch events to apply, in order. No event or revision may be skipped. */
  readonly events: readonly Event[]
  /** Leases to revoke after applying the events. Leases that still have keys are skipped. */
  readonly ended: readonly LeaseRevokeRequest[]
  /** True if the batch continues in the next message. */
  readonly fragment: boolean
}

export interface ReplayResponse {
  readonly header: ResponseHeader | null
}

export interface LimitsRequest {}

export interface LimitsResponse {
  readonly max_txn_ops: number
  readonly max_request_bytes: number
}

export interface PrefixRequest {
  /** The key prefix. An empty prefix selects all keys. */
  readonly prefix: Uint8Array
  /** The maximum number of results. Defaults to 1000, which is also the upper limit. */
  readonly limit: number
  /** Waits until the member has caught up with the leader. Release 2.1 ignores this field. */
  readonly linearizable: boolean
}

export interface PrefixUsage {
  /** A direct child of the requested prefix: either a key, or a longer prefix that ends in `/`. */
  readonly key: Uint8Array
  readonly keys: Int64
  readonly live_bytes: Int64
  /** Bytes used by old versions and deleted keys. */
  readonly history_bytes: Int64
}

export interface UsageResponse {
  readonly total: PrefixUsage | null
  /** Sorted by size, largest first. */
  readonly children: readonly PrefixUsage[]
}

/** Keys deleted in a single revision and not recreated since. */
export interface Deletion {
  readonly revision: Int64
  readonly keys: Int64
  /** The longest common prefix of the keys. */
  readonly prefix: Uint8Array
}

export interface DeletionsResponse {
  /** Sorted newest first. */
  readonly deletions: readonly Deletion[]
}

export interface VersionsRequest {
  readonly key: Uint8Array
  /** The maximum number of results. Defaults to 1000, which is also the upper limit. */
  readonly limit: number
  /** The latest revision to include, or 0 for the current revision. */
  readonly revision: Int64
  /** Waits until the member has caught up with the leader. Release 2.1 ignores this field. */
  readonly linearizable: boolean
}

export interface KeyVersion {
  readonly revision: Int64
  readonly is_deletion: boolean
}

export interface VersionsResponse {
  /** Sorted newest first. */
  readonly versions: readonly KeyVersion[]
  /** The compaction revision. Versions with an earlier revision must be read at this revision. */
  readonly compact_revision: Int64
}

export interface InspectMemberRequest {
  /** The member to inspect, or 0 for the local member. Other members are queried on their peer URLs. */
  readonly member_id: Int64
}

export interface LeaderChange {
  readonly leader: Int64
  readonly term: Int64
  readonly age_ms: Int64
}

/** Time since a member last responded to the leader, capped at the time since the election. */
export interface Silence {
  readonly member_id: Int64
  readonly ms: Int64
}

/** A member's local state. Available without a leader. */
export interface ReportResponse {
  readonly status: StatusResponse | null
  readonly members: readonly Member[]
  /** The Coracle version. The etcd API version is in `status.version`. */
  readonly version: string
  /** Upper bound on p99 log write latency over the last minute, or 0 if there were no writes. */
  readonly fsync_micros: Int64
  /** Leader changes since startup, newest first. */
  readonly leader_changes: readonly LeaderChange[]
  /** Time since each peer last responded. Only the leader reports this field. */
  readonly silences: readonly Silence[]
  readonly leader_priority?: Int64 | null
  /** The member that is set. */
  readonly priority?: 'leader_priority'
}

export interface RequestSummary {
  readonly count: Int64
  readonly median_micros: Int64
  readonly p99_micros: Int64
}

export interface ActivityInterval {
  readonly reads: RequestSummary | null
  readonly writes: RequestSummary | null
  readonly failures: Int64
}

/** Request totals for one client and key prefix. Sampled under high load. */
export interface ClientLoad {
  readonly client: string
  readonly prefix: Uint8Array
  readonly reads: Int64
  readonly writes: Int64
  readonly written_bytes: Int64
}

export interface SlowRequest {
  readonly client: string
  readonly method: string
  /** The request's first key, truncated. */
  readonly key: Uint8Array
  readonly micros: Int64
  readonly age_ms: Int64
}

export interface LaggingWatcher {
  readonly client: string
  readonly key: Uint8Array
  readonly revisions: Int64
}

/** KV request statistics for one member. */
export interface ActivityResponse {
  readonly interval_ms: number
  /** Intervals from the last hour, newest first. */
  readonly intervals: readonly ActivityInterval[]
  /** The length of the time window that `loads` and `slow_requests` cover. */
  readonly window_ms: number
  readonly loads: readonly ClientLoad[]
  readonly slow_requests: readonly SlowRequest[]
  readonly lagging_watchers: readonly LaggingWatcher[]
}

/** Every message, by its full name. */
export interface Messages {
  readonly 'mvccpb.KeyValue': KeyValue
  readonly 'mvccpb.Event': Event
  readonly 'authpb.UserAddOptions': UserAddOptions
  readonly 'authpb.User': User
  readonly 'authpb.Permission': Permission
  readonly 'authpb.Role': Role
  readonly 'leasepb.Lease': Lease
  readonly 'etcdserverpb.ResponseHeader': ResponseHeader
  readonly 'etcdserverpb.RangeRequest': RangeRequest
  readonly 'etcdserverpb.RangeResponse': RangeResponse
  readonly 'etcdserverpb.RangeStreamResponse': RangeStreamResponse
  readonly 'etcdserverpb.PutRequest': PutRequest
  readonly 'etcdserverpb.PutResponse': PutResponse
  readonly 'etcdserverpb.DeleteRangeRequest': DeleteRangeRequest
  readonly 'etcdserverpb.DeleteRangeResponse': DeleteRangeResponse
  readonly 'etcdserverpb.RequestOp': RequestOp
  readonly 'etcdserverpb.ResponseOp': ResponseOp
  readonly 'etcdserverpb.Compare': Compare
  readonly 'etcdserverpb.TxnRequest': TxnRequest
  readonly 'etcdserverpb.TxnResponse': TxnResponse
  readonly 'etcdserverpb.CompactionRequest': CompactionRequest
  readonly 'etcdserverpb.CompactionResponse': CompactionResponse
  readonly 'etcdserverpb.WatchRequest': WatchRequest
  readonly 'etcdserverpb.WatchCreateRequest': WatchCreateRequest
  readonly 'etcdserverpb.WatchCancelRequest': WatchCancelRequest
  readonly 'etcdserverpb.WatchProgressRequest': WatchProgressRequest
  readonly 'etcdserverpb.WatchResponse': WatchResponse
  readonly 'etcdserverpb.LeaseGrantRequest': LeaseGrantRequest
  readonly 'etcdserverpb.LeaseGrantResponse': LeaseGrantResponse
  readonly 'etcdserverpb.LeaseRevokeRequest': LeaseRevokeRequest
  readonly 'etcdserverpb.LeaseRevokeResponse': LeaseRevokeResponse
  readonly 'etcdserverpb.LeaseKeepAliveRequest': LeaseKeepAliveRequest
  readonly 'etcdserverpb.LeaseKeepAliveResponse': LeaseKeepAliveResponse
  readonly 'etcdserverpb.LeaseTimeToLiveRequest': LeaseTimeToLiveRequest
  readonly 'etcdserverpb.LeaseTimeToLiveResponse': LeaseTimeToLiveResponse
  readonly 'etcdserverpb.LeaseLeasesRequest': LeaseLeasesRequest
  readonly 'etcdserverpb.LeaseStatus': LeaseStatus
  readonly 'etcdserverpb.LeaseLeasesResponse': LeaseLeasesResponse
  readonly 'etcdserverpb.LeaseCheckpoint': LeaseCheckpoint
  readonly 'etcdserverpb.LeaseCheckpointRequest': LeaseCheckpointRequest
  readonly 'etcdserverpb.LeaseCheckpointResponse': LeaseCheckpointResponse
  readonly 'etcdserverpb.Member': Member
  readonly 'etcdserverpb.MemberAddRequest': MemberAddRequest
  readonly 'etcdserverpb.MemberAddResponse': MemberAddResponse
  readonly 'etcdserverpb.MemberRemoveRequest': MemberRemoveRequest
  readonly 'etcdserverpb.MemberRemoveResponse': MemberRemoveResponse
  readonly 'etcdserverpb.MemberUpdateRequest': MemberUpdateRequest
  readonly 'etcdserverpb.MemberUpdateResponse': MemberUpdateResponse
  readonly 'etcdserverpb.MemberListRequest': MemberListRequest
  readonly 'etcdserverpb.MemberListResponse': MemberListResponse
  readonly 'etcdserverpb.MemberPromoteRequest': MemberPromoteRequest
  readonly 'etcdserverpb.MemberPromoteResponse': MemberPromoteResponse
  readonly 'etcdserverpb.AlarmRequest': AlarmRequest
  readonly 'etcdserverpb.AlarmMember': AlarmMember
  readonly 'etcdserverpb.AlarmResponse': AlarmResponse
  readonly 'etcdserverpb.StatusRequest': StatusRequest
  readonly 'etcdserverpb.StatusResponse': StatusResponse
  readonly 'etcdserverpb.DowngradeInfo': DowngradeInfo
  readonly 'etcdserverpb.DefragmentRequest': DefragmentRequest
  readonly 'etcdserverpb.DefragmentResponse': DefragmentResponse
  readonly 'etcdserverpb.HashRequest': HashRequest
  readonly 'etcdserverpb.HashResponse': HashResponse
  readonly 'etcdserverpb.HashKVRequest': HashKVRequest
  readonly 'etcdserverpb.HashKVResponse': HashKVResponse
  readonly 'etcdserverpb.SnapshotRequest': SnapshotRequest
  readonly 'etcdserverpb.SnapshotResponse': SnapshotResponse
  readonly 'etcdserverpb.MoveLeaderRequest': MoveLeaderRequest
  readonly 'etcdserverpb.MoveLeaderResponse': MoveLeaderResponse
  readonly 'etcdserverpb.DowngradeRequest': DowngradeRequest
  readonly 'etcdserverpb.DowngradeResponse': DowngradeResponse
  readonly 'etcdserverpb.DowngradeVersionTestRequest': DowngradeVersionTestRequest
  readonly 'etcdserverpb.AuthEnableRequest': AuthEnableRequest
  readonly 'etcdserverpb.AuthDisableRequest': AuthDisableRequest
  readonly 'etcdserverpb.AuthStatusRequest': AuthStatusRequest
  readonly 'etcdserverpb.AuthenticateRequest': AuthenticateRequest
  readonly 'etcdserverpb.AuthUserAddRequest': AuthUserAddRequest
  readonly 'etcdserverpb.AuthUserGetRequest': AuthUserGetRequest
  readonly 'etcdserverpb.AuthUserDeleteRequest': AuthUserDeleteRequest
  readonly 'etcdserverpb.AuthUserChangePasswordRequest': AuthUserChangePasswordRequest
  readonly 'etcdserverpb.AuthUserGrantRoleRequest': AuthUserGrantRoleRequest
  readonly 'etcdserverpb.AuthUserRevokeRoleRequest': AuthUserRevokeRoleRequest
  readonly 'etcdserverpb.AuthRoleAddRequest': AuthRoleAddRequest
  readonly 'etcdserverpb.AuthRoleGetRequest': AuthRoleGetRequest
  readonly 'etcdserverpb.AuthUserListRequest': AuthUserListRequest
  readonly 'etcdserverpb.AuthRoleListRequest': AuthRoleListRequest
  readonly 'etcdserverpb.AuthRoleDeleteRequest': AuthRoleDeleteRequest
  readonly 'etcdserverpb.AuthRoleGrantPermissionRequest': AuthRoleGrantPermissionRequest
  readonly 'etcdserverpb.AuthRoleRevokePermissionRequest': AuthRoleRevokePermissionRequest
  readonly 'etcdserverpb.AuthEnableResponse': AuthEnableResponse
  readonly 'etcdserverpb.AuthDisableResponse': AuthDisableResponse
  readonly 'etcdserverpb.AuthStatusResponse': AuthStatusResponse
  readonly 'etcdserverpb.AuthenticateResponse': AuthenticateResponse
  readonly 'etcdserverpb.AuthUserAddResponse': AuthUserAddResponse
  readonly 'etcdserverpb.AuthUserGetResponse': AuthUserGetResponse
  readonly 'etcdserverpb.AuthUserDeleteResponse': AuthUserDeleteResponse
  readonly 'etcdserverpb.AuthUserChangePasswordResponse': AuthUserChangePasswordResponse
  readonly 'etcdserverpb.AuthUserGrantRoleResponse': AuthUserGrantRoleResponse
  readonly 'etcdserverpb.AuthUserRevokeRoleResponse': AuthUserRevokeRoleResponse
  readonly 'etcdserverpb.AuthRoleAddResponse': AuthRoleAddResponse
  readonly 'etcdserverpb.AuthRoleGetResponse': AuthRoleGetResponse
  readonly 'etcdserverpb.AuthRoleListResponse': AuthRoleListResponse
  readonly 'etcdserverpb.AuthUserListResponse': AuthUserListResponse
  readonly 'etcdserverpb.AuthRoleDeleteResponse': AuthRoleDeleteResponse
  readonly 'etcdserverpb.AuthRoleGrantPermissionResponse': AuthRoleGrantPermissionResponse
  readonly 'etcdserverpb.AuthRoleRevokePermissionResponse': AuthRoleRevokePermissionResponse
  readonly 'v3lockpb.LockRequest': LockRequest
  readonly 'v3lockpb.LockResponse': LockResponse
  readonly 'v3lockpb.UnlockRequest': UnlockRequest
  readonly 'v3lockpb.UnlockResponse': UnlockResponse
  readonly 'v3electionpb.CampaignRequest': CampaignRequest
  readonly 'v3electionpb.CampaignResponse': CampaignResponse
  readonly 'v3electionpb.LeaderKey': LeaderKey
  readonly 'v3electionpb.LeaderRequest': LeaderRequest
  readonly 'v3electionpb.LeaderResponse': LeaderResponse
  readonly 'v3electionpb.ResignRequest': ResignRequest
  readonly 'v3electionpb.ResignResponse': ResignResponse
  readonly 'v3electionpb.ProclaimRequest': ProclaimRequest
  readonly 'v3electionpb.ProclaimResponse': ProclaimResponse
  readonly 'grpc.health.v1.HealthCheckRequest': HealthCheckRequest
  readonly 'grpc.health.v1.HealthCheckResponse': HealthCheckResponse
  readonly 'grpc.reflection.v1.ServerReflectionRequest': ServerReflectionRequest
  readonly 'grpc.reflection.v1.ExtensionRequest': ExtensionRequest
  readonly 'grpc.reflection.v1.ServerReflectionResponse': ServerReflectionResponse
  readonly 'grpc.reflection.v1.FileDescriptorResponse': FileDescriptorResponse
  readonly 'grpc.reflection.v1.ExtensionNumberResponse': ExtensionNumberResponse
  readonly 'grpc.reflection.v1.ListServiceResponse': ListServiceResponse
  readonly 'grpc.reflection.v1.ServiceResponse': ServiceResponse
  readonly 'grpc.reflection.v1.ErrorResponse': ErrorResponse
  readonly 'grpc.reflection.v1alpha.ServerReflectionRequest': ServerReflectionRequest
  readonly 'grpc.reflection.v1alpha.ExtensionRequest': ExtensionRequest
  readonly 'grpc.reflection.v1alpha.ServerReflectionResponse': ServerReflectionResponse
  readonly 'grpc.reflection.v1alpha.FileDescriptorResponse': FileDescriptorResponse
  readonly 'grpc.reflection.v1alpha.ExtensionNumberResponse': ExtensionNumberResponse
  readonly 'grpc.reflection.v1alpha.ListServiceResponse': ListServiceResponse
  readonly 'grpc.reflection.v1alpha.ServiceResponse': ServiceResponse
  readonly 'grpc.reflection.v1alpha.ErrorResponse': ErrorResponse
  readonly 'coracle.FollowRequest': FollowRequest
  readonly 'coracle.FollowResponse': FollowResponse
  readonly 'coracle.MigrationStateRequest': MigrationStateRequest
  readonly 'coracle.MigrationState': MigrationState
  readonly 'coracle.TransitionRequest': TransitionRequest
  readonly 'coracle.ReplayRequest': ReplayRequest
  readonly 'coracle.ReplayResponse': ReplayResponse
  readonly 'coracle.LimitsRequest': LimitsRequest
  readonly 'coracle.LimitsResponse': LimitsResponse
  readonly 'coracle.PrefixRequest': PrefixRequest
  readonly 'coracle.PrefixUsage': PrefixUsage
  readonly 'coracle.UsageResponse': UsageResponse
  readonly 'coracle.Deletion': Deletion
  readonly 'coracle.DeletionsResponse': DeletionsResponse
  readonly 'coracle.VersionsRequest': VersionsRequest
  readonly 'coracle.KeyVersion': KeyVersion
  readonly 'coracle.VersionsResponse': VersionsResponse
  readonly 'coracle.InspectMemberRequest': InspectMemberRequest
  readonly 'coracle.LeaderChange': LeaderChange
  readonly 'coracle.Silence': Silence
  readonly 'coracle.ReportResponse': ReportResponse
  readonly 'coracle.RequestSummary': RequestSummary
  readonly 'coracle.ActivityInterval': ActivityInterval
  readonly 'coracle.ClientLoad': ClientLoad
  readonly 'coracle.SlowRequest': SlowRequest
  readonly 'coracle.LaggingWatcher': LaggingWatcher
  readonly 'coracle.ActivityResponse': ActivityResponse
}

/** Every method, by its path. */
export interface Methods {
  readonly 'etcdserverpb.KV/Range': { request: RangeRequest; response: RangeResponse }
  readonly 'etcdserverpb.KV/RangeStream': { request: RangeRequest; response: RangeStreamResponse }
  readonly 'etcdserverpb.KV/Put': { request: PutRequest; response: PutResponse }
  readonly 'etcdserverpb.KV/DeleteRange': {
    request: DeleteRangeRequest
    response: DeleteRangeResponse
  }
  readonly 'etcdserverpb.KV/Txn': { request: TxnRequest; response: TxnResponse }
  readonly 'etcdserverpb.KV/Compact': { request: CompactionRequest; response: CompactionResponse }
  readonly 'etcdserverpb.Watch/Watch': { request: WatchRequest; response: WatchResponse }
  readonly 'etcdserverpb.Lease/LeaseGrant': {
    request: LeaseGrantRequest
    response: LeaseGrantResponse
  }
  readonly 'etcdserverpb.Lease/LeaseRevoke': {
    request: LeaseRevokeRequest
    response: LeaseRevokeResponse
  }
  readonly 'etcdserverpb.Lease/LeaseKeepAlive': {
    request: LeaseKeepAliveRequest
    response: LeaseKeepAliveResponse
  }
  readonly 'etcdserverpb.Lease/LeaseTimeToLive': {
    request: LeaseTimeToLiveRequest
    response: LeaseTimeToLiveResponse
  }
  readonly 'etcdserverpb.Lease/LeaseLeases': {
    request: LeaseLeasesRequest
    response: LeaseLeasesResponse
  }
  readonly 'etcdserverpb.Cluster/MemberAdd': {
    request: MemberAddRequest
    response: MemberAddResponse
  }
  readonly 'etcdserverpb.Cluster/MemberRemove': {
    request: MemberRemoveRequest
    response: MemberRemoveResponse
  }
  readonly 'etcdserverpb.Cluster/MemberUpdate': {
    request: MemberUpdateRequest
    response: MemberUpdateResponse
  }
  readonly 'etcdserverpb.Cluster/MemberList': {
    request: MemberListRequest
    response: MemberListResponse
  }
  readonly 'etcdserverpb.Cluster/MemberPromote': {
    request: MemberPromoteRequest
    response: MemberPromoteResponse
  }
  readonly 'etcdserverpb.Maintenance/Alarm': { request: AlarmRequest; response: AlarmResponse }
  readonly 'etcdserverpb.Maintenance/Status': { request: StatusRequest; response: StatusResponse }
  readonly 'etcdserverpb.Maintenance/Defragment': {
    request: DefragmentRequest
    response: DefragmentResponse
  }
  readonly 'etcdserverpb.Maintenance/Hash': { request: HashRequest; response: HashResponse }
  readonly 'etcdserverpb.Maintenance/HashKV': { request: HashKVRequest; response: HashKVResponse }
  readonly 'etcdserverpb.Maintenance/Snapshot': {
    request: SnapshotRequest
    response: SnapshotResponse
  }
  readonly 'etcdserverpb.Maintenance/MoveLeader': {
    request: MoveLeaderRequest
    response: MoveLeaderResponse
  }
  readonly 'etcdserverpb.Maintenance/Downgrade': {
    request: DowngradeRequest
    response: DowngradeResponse
  }
  readonly 'etcdserverpb.Auth/AuthEnable': {
    request: AuthEnableRequest
    response: AuthEnableResponse
  }
  readonly 'etcdserverpb.Auth/AuthDisable': {
    request: AuthDisableRequest
    response: AuthDisableResponse
  }
  readonly 'etcdserverpb.Auth/AuthStatus': {
    request: AuthStatusRequest
    response: AuthStatusResponse
  }
  readonly 'etcdserverpb.Auth/Authenticate': {
    request: AuthenticateRequest
    response: AuthenticateResponse
  }
  readonly 'etcdserverpb.Auth/UserAdd': {
    request: AuthUserAddRequest
    response: AuthUserAddResponse
  }
  readonly 'etcdserverpb.Auth/UserGet': {
    request: AuthUserGetRequest
    response: AuthUserGetResponse
  }
  readonly 'etcdserverpb.Auth/UserList': {
    request: AuthUserListRequest
    response: AuthUserListResponse
  }
  readonly 'etcdserverpb.Auth/UserDelete': {
    request: AuthUserDeleteRequest
    response: AuthUserDeleteResponse
  }
  readonly 'etcdserverpb.Auth/UserChangePassword': {
    request: AuthUserChangePasswordRequest
    response: AuthUserChangePasswordResponse
  }
  readonly 'etcdserverpb.Auth/UserGrantRole': {
    request: AuthUserGrantRoleRequest
    response: AuthUserGrantRoleResponse
  }
  readonly 'etcdserverpb.Auth/UserRevokeRole': {
    request: AuthUserRevokeRoleRequest
    response: AuthUserRevokeRoleResponse
  }
  readonly 'etcdserverpb.Auth/RoleAdd': {
    request: AuthRoleAddRequest
    response: AuthRoleAddResponse
  }
  readonly 'etcdserverpb.Auth/RoleGet': {
    request: AuthRoleGetRequest
    response: AuthRoleGetResponse
  }
  readonly 'etcdserverpb.Auth/RoleList': {
    request: AuthRoleListRequest
    response: AuthRoleListResponse
  }
  readonly 'etcdserverpb.Auth/RoleDelete': {
    request: AuthRoleDeleteRequest
    response: AuthRoleDeleteResponse
  }
  readonly 'etcdserverpb.Auth/RoleGrantPermission': {
    request: AuthRoleGrantPermissionRequest
    response: AuthRoleGrantPermissionResponse
  }
  readonly 'etcdserverpb.Auth/RoleRevokePermission': {
    request: AuthRoleRevokePermissionRequest
    response: AuthRoleRevokePermissionResponse
  }
  readonly 'v3lockpb.Lock/Lock': { request: LockRequest; response: LockResponse }
  readonly 'v3lockpb.Lock/Unlock': { request: UnlockRequest; response: UnlockResponse }
  readonly 'v3electionpb.Election/Campaign': {
    request: CampaignRequest
    response: CampaignResponse
  }
  readonly 'v3electionpb.Election/Proclaim': {
    request: ProclaimRequest
    response: ProclaimResponse
  }
  readonly 'v3electionpb.Election/Leader': { request: LeaderRequest; response: LeaderResponse }
  readonly 'v3electionpb.Election/Observe': { request: LeaderRequest; response: LeaderResponse }
  readonly 'v3electionpb.Election/Resign': { request: ResignRequest; response: ResignResponse }
  readonly 'grpc.health.v1.Health/Check': {
    request: HealthCheckRequest
    response: HealthCheckResponse
  }
  readonly 'grpc.health.v1.Health/Watch': {
    request: HealthCheckRequest
    response: HealthCheckResponse
  }
  readonly 'grpc.reflection.v1.ServerReflection/ServerReflectionInfo': {
    request: ServerReflectionRequest
    response: ServerReflectionResponse
  }
  readonly 'grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': {
    request: ServerReflectionRequest
    response: ServerReflectionResponse
  }
  readonly 'coracle.Migration/Follow': { request: FollowRequest; response: FollowResponse }
  readonly 'coracle.Migration/State': { request: MigrationStateRequest; response: MigrationState }
  readonly 'coracle.Migration/Transition': { request: TransitionRequest; response: MigrationState }
  readonly 'coracle.Migration/Replay': { request: ReplayRequest; response: ReplayResponse }
  readonly 'coracle.Inspection/Usage': { request: PrefixRequest; response: UsageResponse }
  readonly 'coracle.Inspection/Deletions': { request: PrefixRequest; response: DeletionsResponse }
  readonly 'coracle.Inspection/Versions': { request: VersionsRequest; response: VersionsResponse }
  readonly 'coracle.Inspection/Report': { request: InspectMemberRequest; response: ReportResponse }
  readonly 'coracle.Inspection/Activity': {
    request: InspectMemberRequest
    response: ActivityResponse
  }
  readonly 'coracle.Inspection/Limits': { request: LimitsRequest; response: LimitsResponse }
  readonly 'coracle.Inspection/MoveLeader': {
    request: MoveLeaderRequest
    response: MoveLeaderResponse
  }
  readonly 'coracle.Cluster/MemberAddWithPromotion': {
    request: MemberAddRequest
    response: MemberAddResponse
  }
}
