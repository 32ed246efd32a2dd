/** Unwraps state machine results, throwing failures as EtcdErrors. */
import type { KvFailure, KvResult } from '@coracle/kv-state-machine'
import { kvError } from '../../protocol/errors.ts'

/** Returns the result. Throws an EtcdError for a failure. */
export function succeeded<Result extends { readonly type: string }>(
  result: Result | KvFailure,
): Result {
  if (isFailure(result)) throw kvError(result.code)
  return result
}

function isFailure(result: { readonly type: string }): result is KvFailure {
  return result.type === 'failure'
}

/** Narrows a command result to the expected type. Throws an EtcdError on failure. */
export function outcome<Type extends KvResult['type']>(
  result: KvResult,
  type: Type,
): Extract<KvResult, { type: Type }> {
  if (isFailure(result)) throw kvError(result.code)
  if (result.type !== type) throw new TypeError(`unexpected result of ${type}: ${result.type}`)
  return result as Extract<KvResult, { type: Type }>
}
