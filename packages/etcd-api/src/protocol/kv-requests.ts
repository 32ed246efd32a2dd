/**
 * Converts protobuf requests to the state machine's request types. Values that have no equivalent
 * in those types, such as an unknown sort order, are rejected with the same errors as in etcd.
 */
import { toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type * as kv from '@coracle/kv-state-machine'
import { checkDeleteRange, checkPut, checkTxn } from '@coracle/kv-state-machine'
import { checkTxnInBatches } from '@coracle/kv-state-machine/internal'
import * as errors from './errors.ts'

const LONG_TXN_OPS = 2_000
const NO_BYTES = new Uint8Array(0)

/** Normalizes null or empty bytes to a shared empty array. */
export function bytes(value: Uint8Array | null): Uint8Array {
  return value === null || value.length === 0 ? NO_BYTES : value
}

const SORT_ORDERS: readonly kv.SortOrder[] = ['none', 'ascend', 'descend']
const SORT_TARGETS: readonly kv.SortTarget[] = ['key', 'version', 'create', 'mod', 'value']

/** Converts a range request. Throws if the key is empty or a sort option is invalid. */
export function rangeRequest(request: wire.RangeRequest): kv.RangeRequest {
  if (request.key.length === 0) throw errors.emptyKey
  const sortOrder = SORT_ORDERS[request.sort_order]
  const sortTarget = SORT_TARGETS[request.sort_target]
  if (sortOrder === undefined || sortTarget === undefined) throw errors.invalidSortOption
  return {
    key: request.key,
    rangeEnd: bytes(request.range_end),
    limit: toSafeInteger(request.limit),
    revision: toSafeInteger(request.revision),
    sortOrder,
    sortTarget,
    keysOnly: request.keys_only,
    countOnly: request.count_only,
    minModRevision: toSafeInteger(request.min_mod_revision),
    maxModRevision: toSafeInteger(request.max_mod_revision),
    minCreateRevision: toSafeInteger(request.min_create_revision),
    maxCreateRevision: toSafeInteger(request.max_create_revision),
  }
}

/**
 * Converts a put request. Throws if the key is empty, or if a value or lease is combined with
 * `ignore_value` or `ignore_lease`.
 */
export function putRequest(request: wire.PutRequest): kv.PutRequest {
  const converted = {
    key: bytes(request.key),
    value: bytes(request.value),
    lease: toBigInt(request.lease),
    prevKv: request.prev_kv,
    ignoreValue: request.ignore_value,
    ignoreLease: request.ignore_lease,
  }
  errors.throwIf(checkPut(converted))
  return converted
}

/** Converts a delete request. Throws if the key is empty. */
export function deleteRangeRequest(request: wire.DeleteRangeRequest): kv.DeleteRangeRequest {
  const { prev_kv: prevKv } = request
  const converted = { key: bytes(request.key), rangeEnd: bytes(request.range_end), prevKv }
  errors.throwIf(checkDeleteRange(converted))
  return converted
}

/**
 * Validates and converts a transaction. `compare`, `success` and `failure` may each have up to
 * `maxOps` entries, and nested transactions share this limit with their parent. Duplicate keys are
 * checked last.
 */
export function txnRequest(request: wire.TxnRequest, maxOps: number): kv.TxnRequest {
  const converted = toTxn(request, maxOps)
  errors.throwIf(checkTxn(converted, { maxOps }))
  return converted
}

/** Like `txnRequest`, but yields between steps. Used for very large transactions. */
export function* longTxnRequest(request: wire.TxnRequest, maxOps: number): kv.Task<kv.TxnRequest> {
  yield
  const converted = toTxn(request, maxOps)
  yield
  errors.throwIf(yield* checkTxnInBatches(converted, { maxOps }))
  yield
  return converted
}

export function isLongTxn({ compare, success, failure }: wire.TxnRequest): boolean {
  return compare.length + success.length + failure.length > LONG_TXN_OPS
}

/**
 * Converts a transaction. Throws if it has too many operations, an empty key or an invalid
 * operation.
 */
function toTxn(request: wire.TxnRequest, maxOps: number): kv.TxnRequest {
  const { compare, success, failure } = request
  const longest = Math.max(compare.length, success.length, failure.length)
  if (longest > maxOps) throw errors.tooManyOperations
  for (const each of compare) if (each.key.length === 0) throw errors.emptyKey
  return {
    compare: compare.flatMap(toCompares),
    success: success.map((operation) => toOperation(operation, maxOps - longest)),
    failure: failure.map((operation) => toOperation(operation, maxOps - longest)),
  }
}

function toOperation(operation: wire.RequestOp, maxOps: number): kv.Operation {
  if (operation.request_range)
    return { type: 'range', request: rangeRequest(operation.request_range) }
  if (operation.request_put) return { type: 'put', request: putRequest(operation.request_put) }
  if (operation.request_delete_range)
    return { type: 'delete-range', request: deleteRangeRequest(operation.request_delete_range) }
  if (operation.request_txn) return { type: 'txn', request: toTxn(operation.request_txn, maxOps) }
  throw errors.keyNotFound
}

const OPERATORS: readonly kv.CompareOperator[] = ['equal', 'greater', 'less', 'not-equal']

/**
 * Converts a transaction comparison. Unknown enum values are handled as in etcd:
 * - With an unknown operator, the comparison is true, unless it tests the value of a missing key.
 * - With an unknown target, the two sides are treated as equal.
 *
 * A comparison that is always true is omitted. One that is always false is replaced with
 * `version < 0`.
 */
function toCompares(compare: wire.Compare): kv.Compare[] {
  const interval = { key: compare.key, rangeEnd: bytes(compare.range_end) }
  const operator = OPERATORS[compare.result]
  const target = toCompareTarget(compare)
  const noVersion: kv.CompareTarget = { type: 'version', value: 0 }
  if (operator === undefined)
    return target?.type === 'value' ? [{ ...interval, operator: 'greater', target: noVersion }] : []
  if (target !== null) return [{ ...interval, operator, target }]
  return operator === 'equal' ? [] : [{ ...interval, operator: 'less', target: noVersion }]
}

/**
 * Returns the value to compare against. If the client set the wrong field for the target, such as
 * `value` for a VERSION comparison, the result is zero or empty.
 */
function toCompareTarget(compare: wire.Compare): kv.CompareTarget | null {
  const { VERSION, CREATE, MOD, VALUE, LEASE } = wire.Compare_CompareTarget
  switch (compare.target) {
    case VERSION:
      return { type: 'version', value: toSafeInteger(compare.version) }
    case CREATE:
      return { type: 'create', value: toSafeInteger(compare.create_revision) }
    case MOD:
      return { type: 'mod', value: toSafeInteger(compare.mod_revision) }
    case VALUE:
      return { type: 'value', value: bytes(compare.value) }
    case LEASE:
      return { type: 'lease', value: toBigInt(compare.lease) }
    default:
      return null
  }
}

/** Whether both branches contain only range requests. Such a transaction bypasses the Raft log. */
export function isReadOnly(request: kv.TxnRequest): boolean {
  const isRange = (operation: kv.Operation): boolean => operation.type === 'range'
  return request.success.every(isRange) && request.failure.every(isRange)
}

/** Whether all reads in a read-only transaction are serializable. */
export function isSerializable(request: wire.TxnRequest): boolean {
  const accepts = (operation: wire.RequestOp): boolean =>
    operation.request_range?.serializable === true
  return request.success.every(accepts) && request.failure.every(accepts)
}
