/**
 * Request types with optional fields, which default to their protobuf zero values. Defaults are
 * filled in at the API boundary (`arguments.ts`), so internal code always sees complete requests.
 */
import type { Compare, DeleteRangeRequest, KvCommand, PutRequest, RangeRequest } from './types.ts'

/**
 * Makes every field optional, except for the fields named in `Needed`. Omitted fields default to 0,
 * false or empty.
 */
export type Init<Request, Needed extends keyof Request> = Pick<Request, Needed> & Partial<Request>

/** A range request with optional fields. Results are sorted by key by default. */
export type RangeInit = Init<RangeRequest, 'key'>
export type PutInit = Init<PutRequest, 'key' | 'value'>
export type DeleteRangeInit = Init<DeleteRangeRequest, 'key'>
export type CompareInit = Init<Compare, 'key' | 'operator' | 'target'>

/**
 * A transaction request. All three fields are required: if `compare` were optional, a typo in its
 * name would silently skip the conditions.
 */
export interface TxnInit {
  readonly compare: readonly CompareInit[]
  readonly success: readonly OperationInit[]
  readonly failure: readonly OperationInit[]
}

type WriteInit =
  | { readonly type: 'put'; readonly request: PutInit }
  | { readonly type: 'delete-range'; readonly request: DeleteRangeInit }
  | { readonly type: 'txn'; readonly request: TxnInit }

export type OperationInit = WriteInit | { readonly type: 'range'; readonly request: RangeInit }

export type CommandInit = WriteInit | Exclude<KvCommand, WriteInit>
