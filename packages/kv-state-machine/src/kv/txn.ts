import { compareBytes } from '../bytes/compare.ts'
import { failure } from '../commands/failure.ts'
import type {
  Compare,
  CompareOperator,
  KeyValue,
  KvErrorCode,
  KvFailure,
  Operation,
  OperationResult,
  PutRequest,
  PutResult,
  RangeRequest,
  TxnRequest,
  TxnResult,
} from '../commands/types.ts'
import { boundsOf, keyOf } from '../engine/key.ts'
import type { Counts } from '../engine/mvcc/counts.ts'
import { pairAt, type Readable, select } from '../engine/mvcc/reading.ts'
import type { Store } from '../engine/mvcc/store.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { Task } from '../tasks/task.ts'
import { deleteRange, readRange } from './range.ts'

/** The branches taken by a transaction and its nested transactions. */
interface Path {
  readonly type: 'path'
  readonly succeeded: boolean
  readonly steps: readonly (Step | Path)[]
}

type Step = Exclude<Operation, { readonly type: 'txn' }>

/**
 * Executes a transaction. First it evaluates all comparisons, including those of nested
 * transactions, against the state before the transaction. Then it checks the chosen operations for
 * errors. After that nothing can fail, and it executes the operations in order; each sees the
 * effects of the previous ones.
 */
export function* executeTxn(store: Store, request: TxnRequest): Task<TxnResult | KvFailure> {
  const path = yield* findPath(store, store.counts, request)
  const code = checkPath(store, path)
  if (code !== null) return failure(code)
  // etcd's storage counts the checks as a separate transaction.
  store.counts.endTxn()
  const results = yield* runSteps(store, path)
  return { type: 'txn', succeeded: path.succeeded, results, revision: store.readRevision }
}

/** Executes a read-only transaction; `read` executes each range. */
export function* readTxn<Range>(
  of: Readable,
  counts: Counts,
  request: TxnRequest,
  read: (request: RangeRequest) => Task<Range>,
): Task<TxnOf<Range> | KvFailure> {
  const { succeeded, steps } = yield* findPath(of, counts, request)
  const ranges = steps.flatMap((step) => (step.type === 'range' ? [step.request] : []))
  for (const { revision } of ranges) {
    const code = checkTxnRevision(of, revision)
    if (code !== null) return failure(code)
  }
  counts.ranges += ranges.length
  const results: Range[] = []
  for (const range of ranges) results.push(yield* read(range))
  return { type: 'txn', succeeded, results, revision: of.readRevision }
}

export interface TxnOf<Result> extends Omit<TxnResult, 'results'> {
  readonly results: readonly Result[]
}

/**
 * Whether both branches contain only ranges. As in etcd, a nested transaction counts as a write.
 */
export function isReadOnly(request: TxnRequest): boolean {
  const isRange = (operation: Operation): boolean => operation.type === 'range'
  return request.success.every(isRange) && request.failure.every(isRange)
}

/**
 * The error of a put, or null: it would keep the value or lease of a missing key, or its lease does
 * not exist.
 */
export function errorOfPut(store: Store, request: PutRequest): KvErrorCode | null {
  if (request.ignoreValue || request.ignoreLease) {
    if (store.newest(keyOf(request.key)) === null) return 'KEY_NOT_FOUND'
  }
  return checkLease(store, request.lease)
}

/** LEASE_NOT_FOUND if the lease does not exist, or null. 0n means no lease. */
export function checkLease(store: Store, lease: bigint): KvErrorCode | null {
  return lease === 0n || store.leases.has(lease) ? null : 'LEASE_NOT_FOUND'
}

/** Executes a put that passed {@link errorOfPut}. */
export function put(store: Store, request: PutRequest): PutResult {
  const { ignoreValue, ignoreLease } = request
  const key = keyOf(request.key)
  const needsPrevious = request.prevKv || ignoreValue || ignoreLease
  if (needsPrevious) store.counts.ranges += 1
  const newest = needsPrevious ? store.newest(key) : null
  const previous = newest === null ? null : pairAt(store.log, newest.ref, false)
  // The key existed before the transaction. If the transaction itself has deleted it, there is
  // nothing to keep.
  const kept = previous ?? MISSING
  const value = ignoreValue ? kept.value : request.value
  store.put({ key, value, lease: ignoreLease ? kept.lease : request.lease })
  store.counts.puts += 1
  store.counts.putBytes += key.length + value.length
  return { type: 'put', prevKv: request.prevKv ? previous : null, revision: store.readRevision }
}

function* findPath(of: Readable, counts: Counts, request: TxnRequest): Task<Path> {
  let succeeded = true
  for (const compare of request.compare) succeeded &&= yield* holds(of, counts, compare)
  const steps: (Step | Path)[] = []
  for (const operation of succeeded ? request.success : request.failure)
    steps.push(
      operation.type === 'txn' ? yield* findPath(of, counts, operation.request) : operation,
    )
  return { type: 'path', succeeded, steps }
}

function checkPath(store: Store, path: Path): KvErrorCode | null {
  for (const step of path.steps) {
    const code = checkStep(store, step)
    if (code !== null) return code
  }
  return null
}

function checkStep(store: Store, step: Step | Path): KvErrorCode | null {
  switch (step.type) {
    case 'range':
      return checkTxnRevision(store, step.request.revision)
    case 'put':
      if (step.request.ignoreValue || step.request.ignoreLease) store.counts.ranges += 1
      return errorOfPut(store, step.request)
    case 'delete-range':
      return null
    case 'path':
      return checkPath(store, step)
  }
}

/**
 * In a transaction only 0 means the latest revision; a separate range also accepts negative
 * numbers.
 */
function checkTxnRevision(of: Readable, revision: number): KvErrorCode | null {
  if (revision === 0) return null
  if (revision > of.readRevision) return 'FUTURE_REVISION'
  return revision < of.compactRevision ? 'COMPACTED' : null
}

function* runSteps(store: Store, path: Path): Task<OperationResult[]> {
  const results: OperationResult[] = []
  for (const step of path.steps) results.push(yield* runStep(store, step))
  return results
}

function* runStep(store: Store, step: Step | Path): Task<OperationResult> {
  switch (step.type) {
    case 'range':
      store.counts.ranges += 1
      return yield* readRange(store, step.request)
    case 'put':
      return put(store, step.request)
    case 'delete-range':
      return yield* deleteRange(store, step.request)
    case 'path': {
      const results = yield* runSteps(store, step)
      // As in etcd, a nested transaction has revision 0; its operations have theirs.
      return { type: 'txn', succeeded: step.succeeded, results, revision: 0 }
    }
  }
}

/** An empty interval is compared like a missing key, whose numbers are all 0. */
function* holds(of: Readable, counts: Counts, compare: Compare): Task<boolean> {
  counts.ranges += 1
  const refs = yield* select(of, boundsOf(compare), { revision: null, limit: Infinity })
  if (refs.length === 0) return compare.target.type !== 'value' && matches(MISSING, compare)
  const needsValue = compare.target.type === 'value'
  for (const [at, ref] of refs.entries()) {
    if (at % BATCH_SIZE === BATCH_SIZE - 1) yield
    if (!matches(pairAt(of.log, ref, !needsValue), compare)) return false
  }
  return true
}

function matches(kv: KeyValue, compare: Compare): boolean {
  const { target, operator } = compare
  switch (target.type) {
    case 'version':
      return agrees(operator, kv.version - target.value)
    case 'create':
      return agrees(operator, kv.createRevision - target.value)
    case 'mod':
      return agrees(operator, kv.modRevision - target.value)
    case 'value':
      return agrees(operator, compareBytes(kv.value, target.value))
    case 'lease':
      return agrees(operator, kv.lease === target.value ? 0 : kv.lease > target.value ? 1 : -1)
  }
}

function agrees(operator: CompareOperator, difference: number): boolean {
  switch (operator) {
    case 'equal':
      return difference === 0
    case 'not-equal':
      return difference !== 0
    case 'greater':
      return difference > 0
    case 'less':
      return difference < 0
  }
}

const NOTHING = new Uint8Array(0)

const MISSING: KeyValue = {
  key: NOTHING,
  value: NOTHING,
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0n,
}
