import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { KeyInterval, KvCommand, TxnRequest } from '../commands/types.ts'
import { boundsOf } from '../engine/key.ts'
import { countNewest } from '../engine/mvcc/reading.ts'
import type { Store } from '../engine/mvcc/store.ts'

/** Whether a command may process more keys than fit in one batch. */
export function mayBeLarge(store: Store, command: KvCommand): boolean {
  // Deleted keys that are not compacted yet are visited, too.
  const isLong = (interval: KeyInterval): boolean => {
    const bounds = boundsOf(interval)
    const deleted = store.entries - store.keyCount
    return !bounds.single && countNewest(store.root, bounds) + deleted >= BATCH_SIZE
  }
  const isLongTxn = ({ compare, success, failure: otherwise }: TxnRequest): boolean =>
    success.length + otherwise.length >= BATCH_SIZE ||
    compare.some(isLong) ||
    [...success, ...otherwise].some((operation) =>
      operation.type === 'txn'
        ? isLongTxn(operation.request)
        : operation.type !== 'put' && isLong(operation.request),
    )
  if (command.type === 'delete-range') return isLong(command.request)
  if (command.type === 'txn') return isLongTxn(command.request)
  if (command.type !== 'lease-revoke') return false
  return store.leases.keysOf(command.request.id).size >= BATCH_SIZE
}
