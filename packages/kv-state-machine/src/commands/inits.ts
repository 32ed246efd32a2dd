/**
 * Requests as callers may write them: what is left out has the value that it has on etcd's wire. The
 * store completes them at its edge (`arguments.ts`), so all other code sees objects of one shape.
 */
import type { Compare, DeleteRangeRequest, KvCommand, PutRequest, RangeRequest } from './types.ts'

/** All fields but `Needed` may be left out: numbers are 0, flags false and `rangeEnd` is empty. */
export type Init<Request, Needed extends keyof Request> = Pick<Request, Needed> & Partial<Request>

/** By default the pairs are in the order of their keys. */
export type RangeInit = Init<RangeRequest, 'key'>
export type PutInit = Init<PutRequest, 'key' | 'value'>
export type DeleteRangeInit = Init<DeleteRangeRequest, 'key'>
export type CompareInit = Init<Compare, 'key' | 'operator' | 'target'>

/** All lists are needed: a misspelt `compare` must not make the writes unconditional. */
export interface TxnInit {
  readonly compare: readonly CompareInit[]
  readonly success: readonly OperationInit[]
  readonly failure: readonly OperationInit[]
}

export type WriteInit =
  | { readonly type: 'put'; readonly request: PutInit }
  | { readonly type: 'delete-range'; readonly request: DeleteRangeInit }
  | { readonly type: 'txn'; readonly request: TxnInit }

export type OperationInit = WriteInit | { readonly type: 'range'; readonly request: RangeInit }

export type CommandInit = WriteInit | Exclude<KvCommand, WriteInit>
