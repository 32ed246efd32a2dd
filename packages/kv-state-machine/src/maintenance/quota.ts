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
  { sizeInUse }: Pick<KvStateMachine, 'sizeInUse'>,
  costBytes: number,
  quotaBytes: number,
): boolean {
  return quotaBytes > 0 && sizeInUse + costBytes >= quotaBytes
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
