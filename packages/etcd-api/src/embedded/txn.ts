/** Transactions of the in-process client. */
import type { Init } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import {
  type Bytes,
  bytesOf,
  int64,
  intervalOf,
  type Keys,
  type Pair,
  pairOf,
  revisionOf,
} from './values.ts'

/** How the stored value must compare with the given one. */
export type Comparison = '=' | '!=' | '>' | '<'

/**
 * A comparison with an attribute of a key. A missing key has version, revisions and lease 0, and its
 * value satisfies no comparison.
 */
export type Condition = { readonly key: Bytes; readonly is?: Comparison } & (
  | { readonly version: number }
  | { readonly createRevision: number }
  | { readonly modRevision: number }
  | { readonly lease: bigint }
  | { readonly value: Bytes }
)

export type Operation =
  | { readonly put: Bytes; readonly value: Bytes; readonly lease?: bigint }
  | { readonly delete: Keys }
  | { readonly get: Keys }

export interface Txn {
  /** All must be true for `success` to run. Default: none, which selects `success`. */
  readonly compare?: readonly Condition[]
  readonly success?: readonly Operation[]
  readonly failure?: readonly Operation[]
}

export interface TxnOutcome {
  /** Whether all conditions were true, so that `success` was executed and not `failure`. */
  readonly succeeded: boolean
  readonly revision: number
  /** One for each executed operation: the pairs of a `get`, and an empty list for others. */
  readonly results: readonly (readonly Pair[])[]
}

const { EQUAL, GREATER, LESS, NOT_EQUAL } = wire.Compare_CompareResult
const RESULTS: Readonly<Record<Comparison, number>> = {
  '=': EQUAL,
  '>': GREATER,
  '<': LESS,
  '!=': NOT_EQUAL,
}

export function txnRequest({
  compare = [],
  success = [],
  failure = [],
}: Txn): Init<wire.TxnRequest> {
  return {
    compare: compare.map((condition) => ({
      key: bytesOf(condition.key),
      result: RESULTS[condition.is ?? '='],
      ...targetOf(condition),
    })),
    success: success.map(requestOp),
    failure: failure.map(requestOp),
  }
}

function targetOf(condition: Condition): Init<wire.Compare> {
  const { VERSION, CREATE, MOD, VALUE, LEASE } = wire.Compare_CompareTarget
  if ('version' in condition) return { target: VERSION, version: condition.version }
  if ('createRevision' in condition)
    return { target: CREATE, create_revision: condition.createRevision }
  if ('modRevision' in condition) return { target: MOD, mod_revision: condition.modRevision }
  if ('value' in condition) return { target: VALUE, value: bytesOf(condition.value) }
  return { target: LEASE, lease: int64(condition.lease) }
}

function requestOp(operation: Operation): Init<wire.RequestOp> {
  if ('delete' in operation) return { request_delete_range: intervalOf(operation.delete) }
  if ('get' in operation) return { request_range: intervalOf(operation.get) }
  const { put, value, lease } = operation
  return { request_put: { key: bytesOf(put), value: bytesOf(value), lease: int64(lease) } }
}

export function txnOutcome({
  header,
  succeeded = false,
  responses = [],
}: Init<wire.TxnResponse>): TxnOutcome {
  return {
    succeeded,
    revision: revisionOf(header),
    results: responses.map(({ response_range: range }) => (range?.kvs ?? []).map(pairOf)),
  }
}
