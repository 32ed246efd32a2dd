/**
 * Builds transaction requests. Unknown properties are rejected, because a typo could make a write
 * unconditional.
 */
import type { Init } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import { checkNames, checkObject, choice, integer, list } from '../arguments.ts'
import { type Bytes, bytesOf, intervalOf, type Keys } from './keys.ts'
import {
  type DeleteFields,
  deleteRequest,
  type LeaseId,
  leaseIdOf,
  type PutFields,
  putRequest,
  RANGE_FIELDS,
  type RangeFields,
  rangeRequest,
} from './requests.ts'

/** A comparison operator. The stored value is the left operand. */
export type Comparison = '=' | '!=' | '>' | '<'

/**
 * Compares one attribute of a key, or of every key in a range. `is` defaults to `=`. For a missing
 * key, the version, revisions and lease are 0, and value comparisons always fail.
 */
export type Condition = { readonly key: Keys; readonly is?: Comparison } & (
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
  | { readonly lease: LeaseId }
  | { readonly value: Bytes }
)

export type Operation =
  | ({ readonly put: Bytes; readonly value: Bytes } & PutFields)
  | ({ readonly delete: Keys } & DeleteFields)
  | ({ readonly get: Keys } & RangeFields)
  | { readonly txn: Txn }

export interface Txn {
  /** Conditions that must all hold for `success` to run. If omitted, `success` always runs. */
  readonly compare?: readonly Condition[]
  readonly success?: readonly Operation[]
  readonly failure?: readonly Operation[]
}

const { EQUAL, GREATER, LESS, NOT_EQUAL } = wire.Compare_CompareResult
const RESULTS = { '=': EQUAL, '!=': NOT_EQUAL, '>': GREATER, '<': LESS }
const ATTRIBUTES = ['version', 'createRevision', 'modRevision', 'lease', 'value']
export const TXN_PARTS = ['compare', 'success', 'failure'] as const

export function txnRequest(txn: Txn): Init<wire.TxnRequest> {
  checkNames('a transaction', txn, TXN_PARTS)
  const { success = [], failure = [] } = txn
  // An explicit undefined is rejected, because it would make the writes unconditional.
  const compare = 'compare' in txn ? txn.compare : []
  return {
    compare: list('compare', compare).map(compareOf),
    success: list('success', success).map(requestOp),
    failure: list('failure', failure).map(requestOp),
  }
}

function compareOf(condition: Condition): Init<wire.Compare> {
  checkNames('a condition', condition, ['key', 'is', ...ATTRIBUTES])
  if (ATTRIBUTES.filter((name) => name in condition).length !== 1)
    throw new TypeError(`a condition must have exactly one of ${ATTRIBUTES.join(', ')}`)
  return {
    ...intervalOf(condition.key),
    result: choice('is', condition.is ?? '=', RESULTS),
    ...targetOf(condition),
  }
}

function targetOf(condition: Condition): Init<wire.Compare> {
  const { VERSION, CREATE, MOD, VALUE, LEASE } = wire.Compare_CompareTarget
  if ('version' in condition)
    return { target: VERSION, version: integer('version', condition.version) }
  if ('createRevision' in condition)
    return { target: CREATE, create_revision: integer('createRevision', condition.createRevision) }
  if ('modRevision' in condition)
    return { target: MOD, mod_revision: integer('modRevision', condition.modRevision) }
  if ('value' in condition) return { target: VALUE, value: bytesOf('value', condition.value) }
  return { target: LEASE, lease: leaseIdOf(condition.lease) }
}

function requestOp(operation: Operation): Init<wire.RequestOp> {
  checkObject('an operation', operation)
  if ('put' in operation) {
    checkNames('a put', operation, ['put', 'value', 'lease', 'keepLease', 'previous'])
    return { request_put: putRequest(operation.put, operation.value, operation) }
  }
  if ('delete' in operation) {
    checkNames('a delete', operation, ['delete', 'previous'])
    return { request_delete_range: deleteRequest(operation.delete, operation) }
  }
  if ('get' in operation) {
    checkNames('a get', operation, ['get', ...RANGE_FIELDS])
    return { request_range: rangeRequest(operation.get, operation) }
  }
  checkNames('an operation', operation, ['put', 'delete', 'get', 'txn'])
  return { request_txn: txnRequest(operation.txn) }
}
