import { checkOptionNames } from '@coracle/raft-core/checks'
import { MAX_TXN_DEPTH } from './arguments.ts'
import { toBounds, type Key, toKey } from '../engine/key.ts'
import { finish, forEach, isBatchEnd, type Task } from '../tasks/task.ts'
import type {
  DeleteRangeRequest,
  KeyInterval,
  Operation,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from './types.ts'

/**
 * Error codes for invalid requests. As in etcd, requests are validated before they are proposed to
 * Raft.
 *
 * | code | meaning |
 * |---|---|
 * | `KEY_EMPTY` | the key is empty |
 * | `VALUE_PROVIDED` | a put has both a value and `ignoreValue` |
 * | `LEASE_PROVIDED` | a put has both a lease and `ignoreLease` |
 * | `TOO_MANY_OPS` | a transaction exceeds `maxOps` |
 * | `DUPLICATE_KEY` | a branch of a transaction writes a key twice |
 */
export type KvCheckCode =
  | 'KEY_EMPTY'
  | 'VALUE_PROVIDED'
  | 'LEASE_PROVIDED'
  | 'TOO_MANY_OPS'
  | 'DUPLICATE_KEY'

const CHECK_OPTIONS = ['maxOps']

export interface CheckOptions {
  /** The maximum number of comparisons or operations in a branch, nested transactions included. */
  readonly maxOps: number
}

export function checkRange(request: RangeRequest): KvCheckCode | null {
  return request.key.length === 0 ? 'KEY_EMPTY' : null
}

export function checkPut(request: PutRequest): KvCheckCode | null {
  if (request.key.length === 0) return 'KEY_EMPTY'
  if (request.ignoreValue && request.value.length > 0) return 'VALUE_PROVIDED'
  return request.ignoreLease && request.lease !== 0n ? 'LEASE_PROVIDED' : null
}

export function checkDeleteRange(request: DeleteRangeRequest): KvCheckCode | null {
  return request.key.length === 0 ? 'KEY_EMPTY' : null
}

/** Validates a transaction in the same order as etcd: structure first, then duplicate keys. */
export function checkTxn(request: TxnRequest, options: CheckOptions): KvCheckCode | null {
  checkOptionNames('checkTxn', options, CHECK_OPTIONS)
  return finish(checkTxnInBatches(request, options))
}

export function* checkTxnInBatches(
  request: TxnRequest,
  options: CheckOptions,
): Task<KvCheckCode | null> {
  const code = checkShape(request, { maxOps: options.maxOps, depth: 1 })
  if (code !== null) return code
  const isFine =
    (yield* collectWrittenKeys(request.success)) !== null &&
    (yield* collectWrittenKeys(request.failure)) !== null
  return isFine ? null : 'DUPLICATE_KEY'
}

interface TxnLimits extends CheckOptions {
  readonly depth: number
}

/**
 * Validates a transaction's size, nesting depth and operations. Its size is the length of the
 * longest of `compare`, `success` and `failure`. Nested transactions share the size limit with
 * their parent: if the limit is 128 and the parent has 100 operations, each nested transaction may
 * have 28.
 */
function checkShape(request: TxnRequest, room: TxnLimits): KvCheckCode | null {
  const { compare, success, failure } = request
  const longest = Math.max(compare.length, success.length, failure.length)
  if (longest > room.maxOps || room.depth > MAX_TXN_DEPTH) return 'TOO_MANY_OPS'
  if (compare.some(({ key }) => key.length === 0)) return 'KEY_EMPTY'
  const inner = { maxOps: room.maxOps - longest, depth: room.depth + 1 }
  for (const operation of [...success, ...failure]) {
    const code = checkOperation(operation, inner)
    if (code !== null) return code
  }
  return null
}

function checkOperation(operation: Operation, room: TxnLimits): KvCheckCode | null {
  switch (operation.type) {
    case 'range':
      return checkRange(operation.request)
    case 'put':
      return checkPut(operation.request)
    case 'delete-range':
      return checkDeleteRange(operation.request)
    case 'txn':
      return checkShape(operation.request, room)
  }
}

/** The keys that a list of operations may write, including both branches of nested transactions. */
interface Keys {
  readonly puts: ReadonlySet<Key>
  readonly deletes: readonly Interval[]
}

interface Interval {
  readonly from: Key
  readonly to: Key
  readonly single: boolean
}

/**
 * Collects the keys that the operations write. Returns null on a conflict, which means that a key
 * is put twice, or is both put and deleted.
 *
 * As in etcd, deletes are checked first, then nested transactions, then puts. As a result, a nested
 * transaction may delete a key that an earlier nested transaction put, but the reverse order is a
 * conflict. The two branches of a transaction never conflict with each other.
 */
function* collectWrittenKeys(operations: readonly Operation[]): Task<Keys | null> {
  const puts = new Set<Key>()
  const deletes: Interval[] = []
  // Keep single-key deletes in a set, to avoid quadratic time in large transactions.
  const deleted = new Set<Key>()
  const ranges: Interval[] = []
  const addDelete = (interval: Interval): void => {
    deletes.push(interval)
    if (interval.single) deleted.add(interval.from)
    else ranges.push(interval)
  }
  yield* forEach(operations, (operation) => {
    if (operation.type === 'delete-range') addDelete(toInterval(operation.request))
  })
  const isFree = (key: Key): boolean => !puts.has(key) && !deleted.has(key) && !isIn(ranges, key)
  for (const operation of operations) {
    if (operation.type !== 'txn') continue
    const success = yield* collectWrittenKeys(operation.request.success)
    const failure = yield* collectWrittenKeys(operation.request.failure)
    if (success === null || failure === null) return null
    const nested = new Set([...success.puts, ...failure.puts])
    for (const key of nested) if (!isFree(key)) return null
    for (const key of nested) puts.add(key)
    for (const interval of [...success.deletes, ...failure.deletes]) addDelete(interval)
  }
  for (const operation of operations) {
    if (operation.type !== 'put') continue
    if (isBatchEnd(puts.size)) yield
    const key = toKey(operation.request.key)
    if (!isFree(key)) return null
    puts.add(key)
  }
  return { puts, deletes }
}

function isIn(intervals: readonly Interval[], key: Key): boolean {
  return intervals.some(({ from, to }) => from <= key && key < to)
}

/**
 * Converts a delete range for the duplicate key check. As in etcd, this check treats a `rangeEnd`
 * of "\0" as an ordinary key instead of "no upper bound", so unbounded deletes never conflict with
 * puts.
 */
function toInterval(interval: KeyInterval): Interval {
  const { from, to, single } = toBounds(interval)
  return { from, to: to ?? '\0', single }
}
