/** Converts etcd responses to the client's result types. */
import { toSafeInteger } from '@coracle/etcd-protocol'
import type * as wire from '@coracle/etcd-protocol/wire'
import { type Pair, pairOf } from './pair.ts'

export interface RangeAnswer {
  readonly pairs: readonly Pair[]
  /** The number of keys in the range, regardless of the limit. */
  readonly count: number
  /** Whether the result was truncated by the limit. */
  readonly more: boolean
  /** The revision of the store. */
  readonly revision: number
}

export interface PutAnswer {
  readonly revision: number
  /** The previous key-value pair, if requested and the key existed. */
  readonly previous?: Pair
}

export interface DeleteAnswer {
  readonly revision: number
  /** The number of keys deleted. */
  readonly deleted: number
  /** The deleted key-value pairs, if requested. Absent if nothing was deleted. */
  readonly previous?: readonly Pair[]
}

export type OperationAnswer =
  | ({ readonly type: 'get' } & RangeAnswer)
  | ({ readonly type: 'put' } & PutAnswer)
  | ({ readonly type: 'delete' } & DeleteAnswer)
  | ({ readonly type: 'txn' } & TxnOutcome)

export interface TxnOutcome {
  /** True if all comparisons passed and the `success` branch ran. */
  readonly succeeded: boolean
  readonly revision: number
  /** The key-value pairs read by each executed operation. Empty for operations other than `get`. */
  readonly results: readonly (readonly Pair[])[]
  /** The full result of each executed operation. */
  readonly answers: readonly OperationAnswer[]
}

export function revisionOf({ header }: { readonly header: wire.ResponseHeader | null }): number {
  return toSafeInteger(header?.revision)
}

export function rangeAnswer(response: wire.RangeResponse, pairs: readonly Pair[]): RangeAnswer {
  return {
    pairs,
    count: toSafeInteger(response.count),
    more: response.more,
    revision: revisionOf(response),
  }
}

export function putAnswer(response: wire.PutResponse): PutAnswer {
  const revision = revisionOf(response)
  return response.prev_kv ? { revision, previous: pairOf(response.prev_kv) } : { revision }
}

export function deleteAnswer(response: wire.DeleteRangeResponse): DeleteAnswer {
  const answer = { revision: revisionOf(response), deleted: toSafeInteger(response.deleted) }
  return response.prev_kvs.length > 0
    ? { ...answer, previous: response.prev_kvs.map(pairOf) }
    : answer
}

/** Nested transactions inherit the outer transaction's revision. */
export function txnOutcome(
  response: wire.TxnResponse,
  revision: number = revisionOf(response),
): TxnOutcome {
  const answers = response.responses.map((each) => operationAnswer(each, revision))
  const results = answers.map((answer) => (answer.type === 'get' ? answer.pairs : []))
  return { succeeded: response.succeeded, revision, results, answers }
}

function operationAnswer(response: wire.ResponseOp, revision: number): OperationAnswer {
  const { response_range: range, response_put: put, response_delete_range: deletion } = response
  if (range) return { type: 'get', ...rangeAnswer(range, range.kvs.map(pairOf)) }
  if (put) return { type: 'put', ...putAnswer(put) }
  if (deletion) return { type: 'delete', ...deleteAnswer(deletion) }
  return { type: 'txn', ...txnOutcome(response.response_txn as wire.TxnResponse, revision) }
}
