/**
 * The storage quota. Only data that is in use counts towards it, so compaction is enough to get
 * below the quota. Defragmentation is not required.
 */
import type { KvStateMachine } from '../machine/contract.ts'

/** The overheads in etcd's quota calculation. */
const KEY_COST_BYTES = 256
export const LEASE_COST_BYTES = 64

/** Whether `costBytes` more bytes would reach the quota. A quota of 0 bytes means no limit. */
export function exceedsQuota(
  store: Pick<KvStateMachine, 'sizeInUse' | 'compactedTombstoneBytes'>,
  costBytes: number,
  quotaBytes: number,
): boolean {
  if (quotaBytes <= 0) return false
  const excess = store.sizeInUse + costBytes - quotaBytes
  // A compaction keeps the tombstones at its own revision. If they counted, a full store could stay
  // full after its keys were deleted, because it would reject the write that makes a later revision.
  return excess >= 0 && excess >= (store.compactedTombstoneBytes ?? 0)
}

export function putCost({
  key,
  value,
}: {
  readonly key: Uint8Array
  readonly value?: Uint8Array | undefined
}): number {
  return KEY_COST_BYTES + key.length + (value?.length ?? 0)
}
