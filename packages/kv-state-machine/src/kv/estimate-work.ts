import type { KeyInterval, KvCommand, Operation, TxnRequest } from '../commands/types.ts'
import { toBounds } from '../engine/key.ts'
import { countNewest } from '../engine/mvcc/reading.ts'
import type { MvccStore } from '../engine/mvcc/mvcc-store.ts'
import { planNeedsDiskReads } from './range.ts'

/**
 * Estimates how many keys a command visits, or returns Infinity if it reads from disk partway
 * through. A command that visits a batch of keys may yield, so concurrent readers must be isolated
 * from its partial writes.
 */
export function estimateWork(mvcc: MvccStore, command: KvCommand): number {
  // Scanning the tombstones of deleted keys also takes time.
  let otherKeys = mvcc.entries - mvcc.keyCount
  const inRange = (interval: KeyInterval): number =>
    interval.rangeEnd.length === 0 ? 1 : 1 + countNewest(mvcc.root, toBounds(interval)) + otherKeys
  const inOperation = (operation: Operation): number => {
    if (operation.type === 'txn') return 1 + inTxn(operation.request)
    if (readsMidway(operation)) return Infinity
    if (operation.type !== 'put') return inRange(operation.request)
    // A later range of the transaction may include this key.
    otherKeys += 1
    return 1
  }
  const inTxn = ({ compare, success, failure }: TxnRequest): number =>
    sum(compare, inRange) + sum(success, inOperation) + sum(failure, inOperation)
  if (command.type === 'delete-range') return inRange(command.request)
  if (command.type === 'txn') return inTxn(command.request)
  return command.type === 'lease-revoke' ? mvcc.leases.keysOf(command.request.id).size : 0
}

function sum<Item>(items: readonly Item[], estimate: (item: Item) => number): number {
  return items.reduce((total, item) => total + estimate(item), 0)
}

function readsMidway({ type, request }: Operation): boolean {
  return type === 'put' ? request.ignoreValue : type === 'range' && planNeedsDiskReads(request)
}
