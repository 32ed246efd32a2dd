import { isQuorum } from '../cluster/quorum.ts'
import type { Property } from '../observers/observer.ts'

/**
 * A leader must be elected by a majority (§5.2), or by both majorities during joint consensus (§6).
 * Each voter must have persisted its vote or a later term.
 */
export const electionNeedsQuorum: Property = {
  name: 'election by a durable quorum',
  watch(violated, world) {
    return {
      happened({ id }, event) {
        if (event.type !== 'role-changed' || event.role !== 'leader') return
        const voters = world.nodes.filter((node) => {
          const { term, votedFor } = world.diskOf(node)
          return term > event.term || (term === event.term && votedFor === id)
        })
        const membership = world.statusOf(id)?.membership
        if (membership !== undefined && !isQuorum(membership, voters))
          violated(
            `${id} leads term ${event.term}, but only ${voters.join(' ')} can have voted for it`,
          )
      },
    }
  },
}
