/**
 * The types of requests, for callers in plain JavaScript: a string or an ArrayBuffer in place of bytes
 * would stand for another key. Each check throws a TypeError that names the field. A missing flag is
 * false.
 */
import { checkArray, checkBytes, checkObject, wrongType } from '@coracle/raft-core/checks'
import type {
  Compare,
  CompareOperator,
  CompareTarget,
  KeyInterval,
  Operation,
  PutRequest,
  RangeRequest,
  SortOrder,
  SortTarget,
  TxnRequest,
} from './types.ts'

/**
 * The maximum nesting depth of transactions, the outermost included. etcd's limit of 128
 * operations, of which every level uses at least one, allows 129 levels.
 */
export const MAX_TXN_DEPTH = 256

// A position in these lists is a number in the log: they grow only at their end.
export const OPERATIONS: readonly Operation['type'][] = ['range', 'put', 'delete-range', 'txn']
export const SORT_TARGETS: readonly SortTarget[] = ['key', 'version', 'create', 'mod', 'value']
export const SORT_ORDERS: readonly SortOrder[] = ['none', 'ascend', 'descend']
export const OPERATORS: readonly CompareOperator[] = ['equal', 'greater', 'less', 'not-equal']
export const TARGETS: readonly CompareTarget['type'][] = [
  'version',
  'create',
  'mod',
  'value',
  'lease',
]

export function requireInterval(interval: KeyInterval): void {
  checkBytes('key', interval?.key)
  checkBytes('rangeEnd', interval.rangeEnd)
}

export function requirePut(request: PutRequest): void {
  checkBytes('key', request?.key)
  checkBytes('value', request.value)
  requireLease(request.lease)
}

export function requireRange(request: RangeRequest): void {
  requireInterval(request)
  requireOneOf('sortOrder', request.sortOrder, SORT_ORDERS)
  requireOneOf('sortTarget', request.sortTarget, SORT_TARGETS)
  requireNumber('limit', request.limit)
  requireNumber('revision', request.revision)
  requireNumber('minModRevision', request.minModRevision)
  requireNumber('maxModRevision', request.maxModRevision)
  requireNumber('minCreateRevision', request.minCreateRevision)
  requireNumber('maxCreateRevision', request.maxCreateRevision)
}

/** Throws a RangeError if transactions are nested deeper than {@link MAX_TXN_DEPTH}. */
export function requireTxn(request: TxnRequest, depth: number = 1): void {
  if (depth > MAX_TXN_DEPTH)
    throw new RangeError(`transactions are nested deeper than ${MAX_TXN_DEPTH}`)
  checkArray('compare', request?.compare)
  checkArray('success', request.success)
  checkArray('failure', request.failure)
  for (const compare of request.compare) requireCompare(compare)
  for (const operation of request.success) requireOperation(operation, depth)
  for (const operation of request.failure) requireOperation(operation, depth)
}

export function requireLease(id: bigint): void {
  if (typeof id !== 'bigint') throw wrongType('the id of a lease', 'a bigint (0n for none)', id)
}

export function requireNumber(name: string, value: number): void {
  if (typeof value !== 'number') throw wrongType(name, 'a number', value)
}

/** Returns the position of the value. */
export function requireOneOf<Name extends string>(
  name: string,
  value: Name,
  values: readonly Name[],
): number {
  const at = values.indexOf(value)
  if (at < 0) throw new TypeError(`${name} must be one of ${values.join(', ')}, not ${value}`)
  return at
}

function requireOperation(operation: Operation, depth: number): void {
  requireOneOf('the type of an operation', operation?.type, OPERATIONS)
  switch (operation.type) {
    case 'range':
      return requireRange(operation.request)
    case 'put':
      return requirePut(operation.request)
    case 'delete-range':
      return requireInterval(operation.request)
    case 'txn':
      return requireTxn(operation.request, depth + 1)
  }
}

function requireCompare(compare: Compare): void {
  requireInterval(compare)
  const { operator, target } = compare
  requireOneOf('operator', operator, OPERATORS)
  checkObject('target', target)
  requireOneOf('target.type', target.type, TARGETS)
  if (target.type === 'value') checkBytes('target.value', target.value)
  else if (target.type === 'lease') requireLease(target.value)
  else requireNumber('target.value', target.value)
}
