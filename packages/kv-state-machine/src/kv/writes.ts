/** Executes put and delete requests. */
import { failure } from '../commands/failure.ts'
import type {
  DeleteRangeRequest,
  DeleteRangeResult,
  KvErrorCode,
  KvFailure,
  PutRequest,
  PutResult,
} from '../commands/types.ts'
import { toBounds, type Key, toKey } from '../engine/key.ts'
import { keysIn, type Readable, select } from '../engine/mvcc/reading.ts'
import type { Selection } from '../engine/mvcc/selection.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import { finish, forEach, type IoTask, type Task } from '../tasks/task.ts'
import type { ReturnedPairs } from './returned-pairs.ts'

/**
 * Validates a put. Returns an error code if the lease does not exist, or if `ignoreValue` or
 * `ignoreLease` is set for a missing key.
 */
export function validatePut(mvcc: MvccStore, request: PutRequest): KvErrorCode | null {
  if (request.ignoreValue || request.ignoreLease) {
    if (mvcc.newest(toKey(request.key)) === null) return 'KEY_NOT_FOUND'
  }
  return checkLease(mvcc, request.lease)
}

/**
 * Returns LEASE_NOT_FOUND if the lease does not exist, and null otherwise. The id 0n (no lease) is
 * always valid.
 */
function checkLease(mvcc: MvccStore, lease: bigint): KvErrorCode | null {
  return lease === 0n || mvcc.leases.has(lease) ? null : 'LEASE_NOT_FOUND'
}

const NEWEST = { revision: null, limit: Infinity }

/**
 * Executes a put outside a transaction. If both the lease and the key are missing, the lease error
 * is returned, as in etcd. Inside a transaction, the key error takes precedence.
 */
export function executePut(
  mvcc: MvccStore,
  request: PutRequest,
  returned: ReturnedPairs,
): PutResult | KvFailure | IoTask<PutResult> {
  const code = checkLease(mvcc, request.lease) ?? validatePut(mvcc, request)
  if (code === null) return (request.ignoreValue ? putKeepingValue : put)(mvcc, request, returned)
  if (code === 'KEY_NOT_FOUND') mvcc.counts.ranges += 1
  return failure(code)
}

/** Executes an `ignoreValue` put by reading and rewriting the current value. */
export function* putKeepingValue(
  mvcc: MvccStore,
  request: PutRequest,
  returned: ReturnedPairs,
): IoTask<PutResult> {
  const [kept] = yield* selectNewest(mvcc, toKey(request.key)).pairs()
  // Use an empty value if an earlier operation in this transaction deleted the key.
  return put(mvcc, { ...request, value: kept?.value ?? new Uint8Array(0) }, returned)
}

/** Executes a put. The caller must first validate the request with {@link validatePut}. */
export function put(mvcc: MvccStore, request: PutRequest, returned: ReturnedPairs): PutResult {
  const { value, prevKv, ignoreValue, ignoreLease } = request
  const key = toKey(request.key)
  if (prevKv || ignoreValue || ignoreLease) mvcc.counts.ranges += 1
  const previous = prevKv ? selectNewest(mvcc, key) : null
  mvcc.put({ key, value, lease: ignoreLease ? (mvcc.newest(key)?.lease ?? 0n) : request.lease })
  mvcc.counts.puts += 1
  mvcc.counts.putBytes += key.length + value.length
  const result: PutResult = { type: 'put', prevKv: null, revision: mvcc.readRevision }
  return previous === null ? result : returned.attach(result, previous)
}

/** Deletes all keys in a range. If no keys match, the revision is not incremented. */
export function* deleteRange(
  mvcc: MvccStore,
  request: DeleteRangeRequest,
  returned: ReturnedPairs,
): Task<DeleteRangeResult> {
  mvcc.counts.deletes += 1
  if (request.prevKv) mvcc.counts.ranges += 1
  const bounds = toBounds(request)
  const previous = request.prevKv ? yield* select(mvcc, bounds, NEWEST) : null
  const keys = yield* keysIn(mvcc, bounds)
  yield* forEach(keys, (key) => mvcc.delete(key))
  const revision = mvcc.readRevision
  const result: DeleteRangeResult = {
    type: 'delete-range',
    deleted: keys.length,
    prevKvs: [],
    revision,
  }
  return previous === null ? result : returned.attach(result, previous)
}

export function selectNewest(of: Readable, key: Key): Selection {
  return finish(select(of, { from: key, to: `${key}\0`, single: true }, NEWEST))
}
