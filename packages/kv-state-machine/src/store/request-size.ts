/**
 * Finds a lower bound of a write's size without encoding or copying its arguments. They are not
 * validated yet, so a malformed argument counts as empty.
 */
import { isBytes } from '@coracle/raft-core/internal'
import { compareBytes } from '../bytes/compare.ts'

export interface WriteSize {
  /** The bytes of the command. */
  readonly command: number
  /** The bytes that count towards the quota. */
  readonly stored: number
}

type Field = 'key' | 'value' | 'put' | 'add' | 'delete' | 'get' | 'prefix' | 'from' | 'to'
type Fields = Partial<Record<Field, unknown>> | null | undefined

const HEAD_BYTES = 255
const encoder = new TextEncoder()

export function sizeOfPut(key: unknown, value: unknown): WriteSize {
  const bytes = lengthOf(key) + lengthOf(value)
  return { command: bytes, stored: bytes }
}

export function sizeOfDelete(keys: unknown): WriteSize {
  return { command: lengthOfKeys(keys), stored: 0 }
}

export function sizeOfTxn(
  txn: Record<'compare' | 'success' | 'failure', readonly unknown[]>,
): WriteSize {
  let command = 0
  let stored = 0
  for (const each of txn.compare as Fields[]) command += lengthOf(each?.key) + lengthOf(each?.value)
  for (const branch of [txn.success, txn.failure] as Fields[][]) {
    let puts = 0
    for (const each of branch) {
      puts += lengthOf(each?.put ?? each?.add) + lengthOf(each?.value)
      command += lengthOfKeys(each?.delete ?? each?.get)
    }
    command += puts
    stored = Math.max(stored, puts)
  }
  return { command, stored }
}

/** Each UTF-16 code unit takes at least one byte in UTF-8. */
function lengthOf(data: unknown): number {
  return typeof data === 'string' || isBytes(data) ? data.length : 0
}

function lengthOfKeys(keys: unknown): number {
  if (typeof keys !== 'object' || keys === null || ArrayBuffer.isView(keys)) return lengthOf(keys)
  const { prefix, from, to } = keys as NonNullable<Fields>
  // The bounds of an empty range are not part of the command.
  if (to !== undefined && compareBytes(headOf(from), headOf(to)) >= 0) return 0
  return lengthOf(prefix) + lengthOf(from) + lengthOf(to)
}

function headOf(key: unknown): Uint8Array {
  // The extra code unit completes a surrogate pair.
  const bytes = typeof key === 'string' ? encoder.encode(key.slice(0, HEAD_BYTES + 1)) : key
  return isBytes(bytes) ? bytes.subarray(0, HEAD_BYTES) : new Uint8Array(0)
}
