/**
 * Whether a cluster began with data of etcd. It is replicated, so that members which join later know it,
 * and has the form of the attributes of a member that does not exist, like the state of a migration.
 */
import type { MemberAttributes } from '../commands/types.ts'

/** @internal */
export const FROM_ETCD: MemberAttributes = { id: 'from etcd', name: '', clientUrls: [] }

/** @internal */
export function isFromEtcd(state: { member(id: string): MemberAttributes | null }): boolean {
  return state.member(FROM_ETCD.id) !== null
}
