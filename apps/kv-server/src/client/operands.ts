/** Parses positional arguments: key ranges, IDs, numbers and names. */
import type { Bytes, Keys } from '@coracle/etcd-client'
import { fromBigInt, type Int64 } from '@coracle/etcd-protocol'
import { UsageError } from '../base/arguments/usage.ts'

export interface RangeFlags {
  readonly prefix?: boolean
  readonly fromKey?: boolean
}

/**
 * A lock or election path, split at the last `/` into a key prefix and a name. The coordination
 * library does not allow slashes in names.
 */
export interface QueueName {
  /** The `prefix` option, which is absent if the path has no slash. */
  readonly scope: { readonly prefix?: string }
  readonly name: string
}

export function parseKeys(
  [key = '', end]: readonly Bytes[],
  { prefix, fromKey }: RangeFlags,
): Keys {
  if ([prefix, fromKey, end !== undefined].filter(Boolean).length > 1)
    throw new UsageError('--prefix, --from-key and a second key are mutually exclusive')
  if (prefix) return { prefix: key }
  if (fromKey) return { from: key }
  // Reject an empty start key. If `$KEY` is unset, `del "$KEY" z` would otherwise delete every key
  // before `z`.
  if (key.length === 0) throw new UsageError('the key is empty; "" --prefix selects all keys')
  return end === undefined ? key : { from: key, to: end }
}

export function parseId(what: 'lease' | 'member', text = ''): Int64 {
  if (/^[\da-f]{1,16}$/i.test(text)) return fromBigInt(BigInt(`0x${text}`))
  throw new UsageError(`"${text}" is not a valid ${what} ID (up to 16 hexadecimal digits)`)
}

export function parseInteger(what: string, text = ''): number {
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text)
  throw new UsageError(`the ${what} must be a whole number, not "${text}"`)
}

/**
 * Rejects an empty user or role name. The server would respond with a misleading authentication
 * error.
 */
export function parseName(text = ''): string {
  if (text === '') throw new UsageError('the name of a user or role must not be empty')
  return text
}

export function parseQueueName(what: 'a lock' | 'an election', path = ''): QueueName {
  const prefix = path.slice(0, path.lastIndexOf('/') + 1)
  if (prefix === path) throw new UsageError(`the name of ${what} must not be empty or end with /`)
  return { scope: prefix === '' ? {} : { prefix }, name: path.slice(prefix.length) }
}
