import type { KeyInterval, KvCommand, Operation, TxnRequest } from '../commands/types.ts'
import { toBounds } from '../engine/key.ts'
import { countNewest } from '../engine/mvcc/reading.ts'
import type { Store } from '../engine/mvcc/store.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import { planNeedsDiskReads } from './range.ts'

/**
 * Returns true if the command may yield partway through, because it touches many keys or reads from
 * disk. Concurrent readers must be isolated from such a command's partial writes.
 */
export function needsIsolation(store: Store, command: KvCommand): boolean {
  // Include deleted keys in the estimate, because scanning their tombstones also takes time.
  const isLong = (interval: KeyInterval): boolean => {
    if (interval.rangeEnd.length === 0) return false
    const deleted = store.entries - store.keyCount
    return countNewest(store.root, toBounds(interval)) + deleted >= BATCH_SIZE
  }
  const isLongTxn = ({ compare, success, failure: otherwise }: TxnRequest): boolean =>
    compare.length + success.length + otherwise.length >= BATCH_SIZE ||
    compare.some(isLong) ||
    [...success, ...otherwise].some((operation) =>
      operation.type === 'txn'
        ? isLongTxn(operation.request)
        : readsMidway(operation) || (operation.type !== 'put' && isLong(operation.request)),
    )
  if (command.type === 'delete-range') return isLong(command.request)
  if (command.type === 'txn') return isLongTxn(command.request)
  if (command.type !== 'lease-revoke') return false
  return store.leases.keysOf(command.request.id).size >= BATCH_SIZE
}

function readsMidway({ type, request }: Operation): boolean {
  return type === 'put' ? request.ignoreValue : type === 'range' && planNeedsDiskReads(request)
}
