/** Reads, puts and deletions as etcd's requests, alone or in a transaction. */
import type { Init, Int64 } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import { choice, flag, id64, integer } from '../arguments.ts'
import { type Bytes, bytesOf, intervalOf, type Keys } from './keys.ts'

/** A lease, or its id. */
export type LeaseId = bigint | { readonly id: bigint }

export interface ReadFields {
  /** Read at this revision. Default: the latest. */
  readonly revision?: number | undefined
  /** Read what the member has applied, without asking the leader; it may be stale. Default: false. */
  readonly serializable?: boolean | undefined
}

export interface RangeFields extends ReadFields {
  /** The maximum number of pairs. Default, and 0: all. */
  readonly limit?: number | undefined
  /** Leave the values empty. */
  readonly keysOnly?: boolean | undefined
  /** Return `count` and no pairs. */
  readonly countOnly?: boolean | undefined
  /** Default `key`. */
  readonly sortBy?: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value' | undefined
  /** Default `ascending`. */
  readonly order?: 'ascending' | 'descending' | undefined
  /** This and the following bounds are inclusive, and 0 is none. `count` ignores them. */
  readonly minModRevision?: number | undefined
  readonly maxModRevision?: number | undefined
  readonly minCreateRevision?: number | undefined
  readonly maxCreateRevision?: number | undefined
}

export interface DeleteFields {
  /** Return what was stored before. Default: false. */
  readonly previous?: boolean | undefined
}

export interface PutFields extends DeleteFields {
  /** The key is deleted when this lease ends. Default: none, also if the key had one. */
  readonly lease?: LeaseId | undefined
  /** Keep the lease that the key has. The key must exist. */
  readonly keepLease?: boolean | undefined
}

export const RANGE_FIELDS: readonly (keyof RangeFields)[] = [
  'revision',
  'serializable',
  'limit',
  'keysOnly',
  'countOnly',
  'sortBy',
  'order',
  'minModRevision',
  'maxModRevision',
  'minCreateRevision',
  'maxCreateRevision',
]

const { KEY, VERSION, CREATE, MOD, VALUE } = wire.RangeRequest_SortTarget
const { NONE, ASCEND, DESCEND } = wire.RangeRequest_SortOrder
const TARGETS = {
  key: KEY,
  version: VERSION,
  createRevision: CREATE,
  modRevision: MOD,
  value: VALUE,
}
const ORDERS = { ascending: ASCEND, descending: DESCEND }

export function rangeRequest(keys: Keys, fields: RangeFields): Init<wire.RangeRequest> {
  const { key, range_end } = intervalOf(keys)
  const target = choice('sortBy', fields.sortBy ?? 'key', TARGETS)
  const order = choice('order', fields.order ?? 'ascending', ORDERS)
  return {
    key,
    range_end,
    revision: integer('revision', fields.revision ?? 0),
    serializable: flag('serializable', fields.serializable),
    limit: fields.limit === Infinity ? 0 : integer('limit', fields.limit ?? 0),
    keys_only: flag('keysOnly', fields.keysOnly),
    count_only: flag('countOnly', fields.countOnly),
    sort_target: target,
    // With any order, etcd reads the whole range before it applies the limit.
    sort_order: target === KEY && order === ASCEND ? NONE : order,
    min_mod_revision: integer('minModRevision', fields.minModRevision ?? 0),
    max_mod_revision: integer('maxModRevision', fields.maxModRevision ?? 0),
    min_create_revision: integer('minCreateRevision', fields.minCreateRevision ?? 0),
    max_create_revision: integer('maxCreateRevision', fields.maxCreateRevision ?? 0),
  }
}

export function putRequest(key: Bytes, value: Bytes, fields: PutFields): Init<wire.PutRequest> {
  return {
    key: bytesOf('key', key),
    value: bytesOf('value', value),
    lease: leaseIdOf(fields.lease ?? 0n),
    prev_kv: flag('previous', fields.previous),
    ignore_lease: flag('keepLease', fields.keepLease),
  }
}

export function deleteRequest(keys: Keys, fields: DeleteFields): Init<wire.DeleteRangeRequest> {
  return { ...intervalOf(keys), prev_kv: flag('previous', fields.previous) }
}

export function leaseIdOf(lease: LeaseId): Int64 {
  return id64(
    'lease',
    typeof lease === 'object' && lease !== null && 'id' in lease ? lease.id : lease,
  )
}
