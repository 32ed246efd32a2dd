import type { KeyInterval, KvCommand, Operation, TxnRequest } from '../commands/types.ts'
import { scanPages } from '../engine/index/tree.ts'
import { toBounds } from '../engine/key.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import { planNeedsDiskReads } from './range.ts'

/**
 * Whether a command may visit a batch of index entries, or read from disk partway through. Such a
 * command yields, so concurrent readers must be isolated from its partial writes.
 */
export function mayBeLong(mvcc: MvccStore, command: KvCommand): boolean {
  let work = 0
  // A later range of the transaction may include the keys that it has written.
  let puts = 0
  const exceeds = (entries: number): boolean => (work += entries) >= BATCH_SIZE
  // Tombstones count, because scanning them also takes time.
  const inRange = (interval: KeyInterval): boolean =>
    interval.rangeEnd.length === 0
      ? exceeds(1)
      : exceeds(1 + puts) ||
        !scanPages(mvcc.root, toBounds(interval), (_, from, to) => !exceeds(to - from))
  const inOperation = (operation: Operation): boolean => {
    if (operation.type === 'txn') return exceeds(1) || inTxn(operation.request)
    if (readsMidway(operation)) return true
    if (operation.type !== 'put') return inRange(operation.request)
    puts += 1
    return exceeds(1)
  }
  const inTxn = ({ compare, success, failure }: TxnRequest): boolean =>
    compare.some(inRange) || success.some(inOperation) || failure.some(inOperation)
  if (command.type === 'delete-range') return inRange(command.request)
  if (command.type === 'txn') return inTxn(command.request)
  return command.type === 'lease-revoke' && exceeds(mvcc.leases.keysOf(command.request.id).size)
}

/** Counts the comparisons and operations of a transaction, including those of nested ones. */
export function countItems({ compare, success, failure }: TxnRequest): number {
  let count = compare.length + success.length + failure.length
  for (const branch of [success, failure])
    for (const operation of branch)
      if (operation.type === 'txn') count += countItems(operation.request)
  return count
}

function readsMidway({ type, request }: Operation): boolean {
  return type === 'put' ? request.ignoreValue : type === 'range' && planNeedsDiskReads(request)
}
