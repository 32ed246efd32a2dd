import { readRecord } from '../cluster/record-codec.ts'
import type { MemberAttributes } from '../commands/types.ts'

/** Whether the cluster was restored from etcd data. */
export function isFromEtcd(state: { member(id: string): MemberAttributes | null }): boolean {
  return readRecord(state, 'fromEtcd') !== null
}
