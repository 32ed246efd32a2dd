/** Converts state machine results to etcd responses. */
import type { Init } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import type * as kv from '@coracle/kv-state-machine'
import { keyValue } from '../../protocol/key-value.ts'
import {
  isShort,
  findLongPart,
  longResponse,
  PAIRS_PER_BATCH,
} from '../../protocol/long-response.ts'
import { findLongPairs } from './deferred-pairs.ts'

export function rangeResponse(
  header: Init<wire.ResponseHeader>,
  result: kv.RangeReading,
): Init<wire.RangeResponse> {
  const { more, count } = result
  const kvs = findLongPairs(result) ?? result.kvs
  if (isShort(kvs)) return { header, kvs: kvs.map(keyValue), more, count }
  const rest = { header, more, count }
  return longResponse('etcdserverpb.RangeResponse', rest, { name: 'kvs', pairs: kvs })
}

export function putResponse(
  header: Init<wire.ResponseHeader>,
  result: kv.PutResult,
): Init<wire.PutResponse> {
  return result.prevKv === null ? { header } : { header, prev_kv: keyValue(result.prevKv) }
}

export function deleteRangeResponse(
  header: Init<wire.ResponseHeader>,
  result: kv.DeleteRangeResult,
): Init<wire.DeleteRangeResponse> {
  const { deleted } = result
  const prevKvs = findLongPairs(result) ?? result.prevKvs
  if (isShort(prevKvs)) return { header, deleted, prev_kvs: prevKvs.map(keyValue) }
  const list = { name: 'prev_kvs', pairs: prevKvs } as const
  return longResponse('etcdserverpb.DeleteRangeResponse', { header, deleted }, list)
}

export function txnResponse(
  header: Init<wire.ResponseHeader>,
  { succeeded, results }: kv.TxnResult | kv.TxnReading,
): Init<wire.TxnResponse> {
  const responses = results.map(responseOp)
  if (responses.length <= PAIRS_PER_BATCH && responses.every((each) => findLongPart(each) === null))
    return { header, succeeded, responses }
  const list = { name: 'responses', responses } as const
  return longResponse('etcdserverpb.TxnResponse', { header, succeeded }, list)
}

/**
 * Converts the result of one transaction operation. As in etcd, its header contains only the
 * revision, or nothing for a nested transaction.
 */
function responseOp(result: kv.OperationResult | kv.RangeReading): Init<wire.ResponseOp> {
  const header = { revision: result.revision }
  switch (result.type) {
    case 'range':
      return { response_range: rangeResponse(header, result) }
    case 'put':
      return { response_put: putResponse(header, result) }
    case 'delete-range':
      return { response_delete_range: deleteRangeResponse(header, result) }
    case 'txn':
      return { response_txn: txnResponse({}, result) }
  }
}
