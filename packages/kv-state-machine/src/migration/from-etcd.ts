/**
 * A replicated flag that marks a cluster as restored from etcd data. Like the migration state, it
 * is stored as the attributes of a pseudo-member.
 */
import type { MemberAttributes } from '../commands/types.ts'

/** @internal */
export const FROM_ETCD: MemberAttributes = { id: 'from etcd', name: '', clientUrls: [] }

/** @internal */
export function isFromEtcd(state: { member(id: string): MemberAttributes | null }): boolean {
  return state.member(FROM_ETCD.id) !== null
}
