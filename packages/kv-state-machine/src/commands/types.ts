/**
 * Requests and results of the key-value store, with etcd's names.
 *
 * Revisions, versions and counts are safe integers. Lease ids use all 64 bits and are bigint. As on
 * etcd's wire, a missing number is 0 and missing bytes are empty, so every field has a value.
 * Callers may leave such fields out (`inits.ts`).
 */
import type { Lease } from '../engine/index/leases.ts'
import type { KeyInterval } from '../engine/key-interval.ts'
import type { KeyValue } from '../engine/key-value.ts'
import type { PlannedPairs } from '../engine/pairs.ts'
import type { AuthErrorCode, AuthRequest, AuthResult } from './auth-types.ts'

export type { KeyInterval, KeyValue, Lease }

export type SortTarget = 'key' | 'version' | 'create' | 'mod' | 'value'
export type SortOrder = 'none' | 'ascend' | 'descend'

export interface RangeRequest extends KeyInterval {
  /** At most this many pairs; 0 or less for all. */
  readonly limit: number
  /** Read as of this revision; 0 or less for the newest. */
  readonly revision: number
  readonly sortOrder: SortOrder
  readonly sortTarget: SortTarget
  readonly keysOnly: boolean
  readonly countOnly: boolean
  /** Filters on revisions, 0 for off. They do not change `count`. */
  readonly minModRevision: number
  readonly maxModRevision: number
  readonly minCreateRevision: number
  readonly maxCreateRevision: number
}

/** A result of a command that returns pairs. */
export interface Deferrable {
  /**
   * With the option `deferValues`, the pairs of this result if they have not been fetched. Its usual
   * property for them blocks while it reads them, unless `fetchAll` has done so.
   */
  readonly deferred?: PlannedPairs
}

export interface RangeResult extends Deferrable {
  readonly type: 'range'
  readonly kvs: readonly KeyValue[]
  /** True if `limit` truncated the result. */
  readonly more: boolean
  /** The number of keys in the interval at that revision, ignoring limit and filters. */
  readonly count: number
  /** The revision for the response header. */
  readonly revision: number
}

export interface PutRequest {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly lease: bigint
  readonly prevKv: boolean
  readonly ignoreValue: boolean
  readonly ignoreLease: boolean
}

export interface PutResult extends Deferrable {
  readonly type: 'put'
  readonly prevKv: KeyValue | null
  readonly revision: number
}

export interface DeleteRangeRequest extends KeyInterval {
  readonly prevKv: boolean
}

export interface DeleteRangeResult extends Deferrable {
  readonly type: 'delete-range'
  readonly deleted: number
  readonly prevKvs: readonly KeyValue[]
  readonly revision: number
}

export type CompareOperator = 'equal' | 'greater' | 'less' | 'not-equal'

/** The compared attribute, and the value to compare it with. */
export type CompareTarget =
  | { readonly type: 'version' | 'create' | 'mod'; readonly value: number }
  | { readonly type: 'value'; readonly value: Uint8Array }
  | { readonly type: 'lease'; readonly value: bigint }

/** Holds if `stored <operator> given` does for every key of the interval. */
export interface Compare extends KeyInterval {
  readonly operator: CompareOperator
  readonly target: CompareTarget
}

export type Operation =
  | { readonly type: 'range'; readonly request: RangeRequest }
  | { readonly type: 'put'; readonly request: PutRequest }
  | { readonly type: 'delete-range'; readonly request: DeleteRangeRequest }
  | { readonly type: 'txn'; readonly request: TxnRequest }

export interface TxnRequest {
  readonly compare: readonly Compare[]
  readonly success: readonly Operation[]
  readonly failure: readonly Operation[]
}

export interface TxnResult {
  readonly type: 'txn'
  readonly succeeded: boolean
  readonly results: readonly OperationResult[]
  readonly revision: number
}

export type OperationResult = RangeResult | PutResult | DeleteRangeResult | TxnResult

export interface CompactRequest {
  readonly revision: number
}

export interface CompactResult {
  readonly type: 'compact'
  readonly revision: number
}

/** The attributes that a member publishes when it starts. */
export interface MemberAttributes {
  /** The member's id, as raft-core knows it. */
  readonly id: string
  readonly name: string
  readonly clientUrls: readonly string[]
}

/** Deletes the attributes and alarms of removed members. */
export interface ForgetMembersRequest {
  readonly ids: readonly string[]
}

export interface ForgetMembersResult {
  readonly type: 'forget-members'
  readonly revision: number
}

/**
 * `no-space`: a member has exceeded its quota. `corrupt`: a member's data differs from the others'.
 */
export type AlarmType = 'no-space' | 'corrupt'

export interface Alarm {
  /** The id in raft-core of the member with the problem. */
  readonly memberId: string
  readonly type: AlarmType
}

export interface AlarmRequest {
  readonly action: 'raise' | 'clear'
  readonly alarm: Alarm
}

export interface AlarmResult {
  readonly type: 'alarm'
  /** The alarm if the request changed its state; otherwise empty. */
  readonly changed: readonly Alarm[]
  readonly revision: number
}

export interface DowngradeRequest {
  /** The target version; empty to cancel the downgrade. */
  readonly target: string
}

export interface DowngradeResult {
  readonly type: 'downgrade'
  readonly revision: number
}

/**
 * Starts a new cluster from this data: attributes, alarms, a downgrade and tokens of the old
 * cluster are deleted. With a higher revision, all earlier history counts as compacted, so that a
 * watcher of the old cluster cannot silently resume in the new one.
 */
export interface NewClusterRequest {
  /** The increment of the revision. 0 keeps the revision and the history. */
  readonly bumpRevision: number
}

export interface NewClusterResult {
  readonly type: 'new-cluster'
  readonly revision: number
}

export interface LeaseGrantRequest {
  readonly id: bigint
  readonly ttl: number
}

export interface LeaseGrantResult {
  readonly type: 'lease-grant'
  readonly revision: number
}

export interface LeaseRevokeRequest {
  readonly id: bigint
  /**
   * On lease expiry, the renewal from which the leader measured the time: the lease stays if it was
   * renewed since. 0 to revoke it in any case.
   */
  readonly renewal: number
}

export interface LeaseRevokeResult {
  readonly type: 'lease-revoke'
  /** False if the lease was renewed since. */
  readonly revoked: boolean
  readonly revision: number
}

export interface LeaseRenewRequest {
  readonly ids: readonly bigint[]
}

export interface LeaseRenewResult {
  readonly type: 'lease-renew'
  /** The granted time of each lease, in the order of the request; 0 if the lease does not exist. */
  readonly ttls: readonly number[]
  readonly revision: number
}

export interface LeaseCheckpoint {
  readonly id: bigint
  /**
   * The renewal from which the remaining time was measured; the checkpoint is ignored if the lease
   * was renewed since.
   */
  readonly renewal: number
  /** In whole seconds, rounded up. */
  readonly remainingTtl: number
}

export interface LeaseCheckpointRequest {
  readonly checkpoints: readonly LeaseCheckpoint[]
}

export interface LeaseCheckpointResult {
  readonly type: 'lease-checkpoint'
  readonly revision: number
}

/** A command of the replicated log. */
export type KvCommand =
  | { readonly type: 'put'; readonly request: PutRequest }
  | { readonly type: 'delete-range'; readonly request: DeleteRangeRequest }
  | { readonly type: 'txn'; readonly request: TxnRequest }
  | { readonly type: 'compact'; readonly request: CompactRequest }
  | { readonly type: 'publish-member'; readonly request: MemberAttributes }
  | { readonly type: 'lease-grant'; readonly request: LeaseGrantRequest }
  | { readonly type: 'lease-revoke'; readonly request: LeaseRevokeRequest }
  | { readonly type: 'lease-renew'; readonly request: LeaseRenewRequest }
  | { readonly type: 'lease-checkpoint'; readonly request: LeaseCheckpointRequest }
  | { readonly type: 'auth'; readonly request: AuthRequest }
  | { readonly type: 'forget-members'; readonly request: ForgetMembersRequest }
  | { readonly type: 'alarm'; readonly request: AlarmRequest }
  | { readonly type: 'downgrade'; readonly request: DowngradeRequest }
  | { readonly type: 'new-cluster'; readonly request: NewClusterRequest }

/** Why a request had no effect. etcd-api maps each code to etcd's error. */
export type KvErrorCode =
  | AuthErrorCode
  | 'COMPACTED'
  | 'CORRUPT'
  | 'FUTURE_REVISION'
  | 'KEY_NOT_FOUND'
  | 'LEASE_EXISTS'
  | 'LEASE_NOT_FOUND'
  | 'NO_SPACE'
  | 'UNKNOWN_COMMAND'

export interface KvFailure {
  readonly type: 'failure'
  readonly code: KvErrorCode
}

export interface PublishMemberResult {
  readonly type: 'publish-member'
  readonly revision: number
}

export type KvResult =
  | PutResult
  | DeleteRangeResult
  | TxnResult
  | CompactResult
  | PublishMemberResult
  | LeaseGrantResult
  | LeaseRevokeResult
  | LeaseRenewResult
  | LeaseCheckpointResult
  | AuthResult
  | ForgetMembersResult
  | AlarmResult
  | DowngradeResult
  | NewClusterResult
  | KvFailure
