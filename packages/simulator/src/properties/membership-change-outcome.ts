import { MembershipHistory } from '../observers/membership-history.ts'
import type { Property } from '../observers/observer.ts'
import { didNotHappen } from '../observers/observer.ts'

/**
 * A successful membership change takes effect, and a conditional change applies only to the
 * membership that the caller expected. A rejected change never adds a member on any node.
 */
export const membershipChangeOutcome: Property = {
  name: 'one outcome per membership change',
  watch(violated, world) {
    const membershipHistory = new MembershipHistory(world, () => {})
    const refused = new Set<string>()
    return {
      happened(life, event) {
        membershipHistory.observer.happened?.(life, event)
        if (event.type !== 'membership-changed') return
        for (const { id } of event.membership.peers)
          if (refused.has(id)) violated(`${life.id} has the member ${id}, which was refused`)
      },
      recovered(renewal) {
        refused.clear()
        membershipHistory.observer.recovered?.(renewal)
      },
      answered({ kind, newcomers, life, expectedIndex }, ending) {
        if (kind === 'replacement' && ending.type === 'done')
          for (const id of newcomers)
            if (!membershipHistory.wasMember(id))
              violated(`${life.id} confirmed the replacement ${id}, which is no member`)
        if (kind !== 'change') return
        for (const id of newcomers) {
          if (didNotHappen(ending)) {
            refused.add(id)
            if (membershipHistory.wasMember(id))
              violated(`${life.id} refused ${id}, which has become a member`)
          } else if (ending.type === 'done' && !membershipHistory.wasMember(id))
            violated(`${life.id} confirmed ${id}, which is no member`)
          const before = membershipHistory.joinedAfter(id)
          if (ending.type === 'done' && expectedIndex !== null && before !== expectedIndex)
            violated(
              `${id} required the membership of ${expectedIndex}, and joined that of ${before}`,
            )
        }
      },
    }
  },
}
