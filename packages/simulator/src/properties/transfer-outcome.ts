import type { Property } from '../observers/observer.ts'

/** After a successful leadership transfer, the old leader reports another node as leader. */
export const transferOutcome: Property = {
  name: 'transfers reach the new leader',
  watch(violated, world) {
    return {
      answered({ kind, life: { id } }, ending) {
        if (kind !== 'transfer' || ending.type !== 'done') return
        const status = world.statusOf(id)
        // A node that is shutting down stops as soon as it knows the new leader, and then reports none.
        if (status?.isStopped === true) return
        const leader = status?.leader ?? null
        if (leader === null || leader === id)
          violated(
            `${id} completed a leadership transfer, but its leader is ${leader ?? 'unknown'}`,
          )
      },
    }
  },
}
