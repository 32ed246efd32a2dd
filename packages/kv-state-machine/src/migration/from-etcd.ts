/**
 * A replicated flag that marks a cluster as restored from etcd data. It is stored as member
 * attributes under a reserved id.
 */
import type { MemberAttributes } from '../commands/types.ts'

/** @internal */
export const FROM_ETCD: MemberAttributes = { id: 'from etcd', name: '', clientUrls: [] }

/** @internal */
export function isFromEtcd(state: { member(id: string): MemberAttributes | null }): boolean {
  return state.member(FROM_ETCD.id) !== null
}
