/** Ranges of keys and ids on the command line. */
import type { Keys } from '@coracle/etcd-client'
import { fromBigInt, type Int64 } from '@coracle/etcd-protocol'
import { UsageError } from '../base/arguments/usage.ts'

export interface RangeFlags {
  readonly prefix?: boolean
  readonly fromKey?: boolean
}

export function parseKeys(
  [key = '', end]: readonly string[],
  { prefix, fromKey }: RangeFlags,
): Keys {
  if ([prefix, fromKey, end !== undefined].filter(Boolean).length > 1)
    throw new UsageError('--prefix, --from-key and a second key exclude each other')
  if (prefix) return { prefix: key }
  if (fromKey) return { from: key }
  // An unset variable of a script must not select everything up to the second key.
  if (key === '') throw new UsageError('the key is empty; "" --prefix selects all keys')
  return end === undefined ? key : { from: key, to: end }
}

export function parseId(what: 'lease' | 'member', text = ''): Int64 {
  if (/^[\da-f]{1,16}$/i.test(text)) return fromBigInt(BigInt(`0x${text}`))
  throw new UsageError(`"${text}" is no ${what} ID, which has up to 16 hexadecimal digits`)
}
