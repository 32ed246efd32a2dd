import { isQuorum } from '../cluster/quorum.ts'
import type { Property } from '../observers/observer.ts'

/**
 * A leader commits an entry only once it is durable on a majority (Fig. 2; §5.4.2). Joint consensus
 * requires majorities of both the old and new voters (§6).
 */
export const commitNeedsQuorum: Property = {
  name: 'commit by a durable quorum',
  watch(violated, world) {
    /** The term in which each node is leader, or 0 for non-leaders. */
    const leads = new Map<string, number>()
    return {
      started({ id }) {
        leads.delete(id)
      },
      happened({ id }, event) {
        if (event.type === 'role-changed') leads.set(id, event.role === 'leader' ? event.term : 0)
        if (event.type !== 'entries-committed' || leads.get(id) !== event.term) return
        const { term, index } = event
        const holders = world.nodes.filter((node) => {
          const disk = world.diskOf(node)
          return disk.termAt(index) === term || disk.compactedIndex >= index
        })
        const membership = world.statusOf(id)?.membership
        if (membership !== undefined && !isQuorum(membership, holders))
          violated(
            `${id} committed ${term}/${index}, which is durable only on ${holders.join(' ')}`,
          )
      },
    }
  },
}
