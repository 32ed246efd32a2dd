/** Extracts the key, write size and client of a KV request. */
import { toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'

export interface RequestInfo {
  readonly key: Uint8Array
  readonly isWrite: boolean
  readonly writtenBytes: number
  readonly hasLease?: boolean
}

const NOTHING: RequestInfo = { key: new Uint8Array(0), isWrite: false, writtenBytes: 0 }

/** Keyed by method name. */
export const REQUEST_INFO: Readonly<Record<string, (request: never) => RequestInfo>> = {
  Range: ofRange,
  Put: ofPut,
  DeleteRange: ofDelete,
  Txn: ofTxn,
}

/**
 * Formats a client as `user@host`, or just `host` if it is anonymous. The port is omitted, because
 * it changes with each connection.
 */
export function formatClient(
  { authorizer }: Pick<ServiceContext, 'authorizer'>,
  call: Call,
): string {
  const host = call.peer?.replace(/:\d+$/, '') ?? 'in process'
  const user = authorizer.findIdentity(call)?.user ?? call.commonName
  return user === undefined ? host : `${user}@${host}`
}

function ofRange({ key }: wire.RangeRequest): RequestInfo {
  return { key, isWrite: false, writtenBytes: 0 }
}

function ofPut({ key, value, lease }: wire.PutRequest): RequestInfo {
  const hasLease = toSafeInteger(lease) !== 0
  return { key, isWrite: true, writtenBytes: key.length + value.length, hasLease }
}

function ofDelete({ key }: wire.DeleteRangeRequest): RequestInfo {
  return { key, isWrite: true, writtenBytes: 0 }
}

/**
 * Summarizes a transaction for statistics, using the first key that it writes. Keys with a lease
 * are skipped if possible, because they usually hold bookkeeping data, as in `@coracle/tables`.
 */
function ofTxn({ success, failure }: wire.TxnRequest): RequestInfo {
  const ofSuccess = ofBranch(success)
  if (ofSuccess.isWrite) return ofSuccess
  const ofFailure = ofBranch(failure)
  return ofFailure.isWrite || success.length === 0 ? ofFailure : ofSuccess
}

function ofBranch(operations: readonly wire.RequestOp[]): RequestInfo {
  const all = operations.map(ofOperation)
  const writes = all.filter((each) => each.isWrite)
  const { key, isWrite } = writes.find((each) => !each.hasLease) ?? writes[0] ?? all[0] ?? NOTHING
  return { key, isWrite, writtenBytes: all.reduce((sum, each) => sum + each.writtenBytes, 0) }
}

function ofOperation(operation: wire.RequestOp): RequestInfo {
  if (operation.request_put) return ofPut(operation.request_put)
  if (operation.request_range) return ofRange(operation.request_range)
  if (operation.request_delete_range) return ofDelete(operation.request_delete_range)
  return operation.request_txn ? ofTxn(operation.request_txn) : NOTHING
}
