import type { LogIndex } from '@coracle/raft-core'
import { whyInvalid, MembershipHistory } from '../observers/membership-history.ts'
import type { Property } from '../observers/observer.ts'

/**
 * Invariants for membership changes (§6; thesis 4.3):
 * - All nodes apply the same sequence of memberships.
 * - Without joint consensus, a change adds or removes at most one voter.
 * - Only removed nodes stop with `REMOVED`.
 * - A leader starts a change only after committing the previous change and an entry from its own
 *   term.
 */
export const oneMembershipHistory: Property = {
  name: 'one membership history',
  watch(violated, world) {
    const membershipHistory = new MembershipHistory(world, violated)
    /** The current membership index of each leader. */
    const leaders = new Map<string, LogIndex>()
    return {
      recovered: (renewal) => membershipHistory.observer.recovered?.(renewal),
      started: ({ id }) => leaders.delete(id),
      ended: (core) => membershipHistory.observer.ended?.(core),
      happened(life, event) {
        membershipHistory.observer.happened?.(life, event)
        const { id, disk } = life
        if (event.type === 'role-changed') {
          if (event.role === 'leader') leaders.set(id, world.statusOf(id)?.membershipIndex ?? 0)
          else leaders.delete(id)
        }
        const before = leaders.get(id)
        const status = world.statusOf(id)
        if (event.type !== 'membership-changed' || before === undefined || status === null) return
        leaders.set(id, status.membershipIndex)
        if (status.commitIndex < before)
          violated(`${id} changes the membership again before that of ${before} is committed`)
        const term = disk.termAt(status.commitIndex)
        if (term !== null && term !== event.term)
          violated(
            `${id} changes the membership before it committed anything in term ${event.term}`,
          )
        const known = membershipHistory.at(before)
        const why =
          known === null ? null : whyInvalid(known, event.membership, membershipHistory.founders)
        if (why !== null)
          violated(`the membership that ${id} begins at ${status.membershipIndex} ${why}`)
      },
    }
  },
}
