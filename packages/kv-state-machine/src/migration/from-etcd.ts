/**
 * A replicated flag that records that the cluster was restored from etcd data. It is stored as a
 * dummy cluster member with a reserved id.
 */
import type { MemberAttributes } from '../commands/types.ts'

/** @internal */
export const FROM_ETCD: MemberAttributes = { id: 'from etcd', name: '', clientUrls: [] }

/** @internal */
export function isFromEtcd(state: { member(id: string): MemberAttributes | null }): boolean {
  return state.member(FROM_ETCD.id) !== null
}
