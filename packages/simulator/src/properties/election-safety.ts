import type { Life, Property } from '../observers/observer.ts'

/**
 * There is at most one leader per term (Fig. 3). A restarted node must not lead the same term
 * again, because it may have lost entries that it already sent.
 */
export const electionSafety: Property = {
  name: 'election safety',
  watch(violated) {
    const leaders = new Map<number, Life>()
    return {
      happened(life, event) {
        if (event.type !== 'role-changed' || event.role !== 'leader') return
        const other = leaders.get(event.term)
        leaders.set(event.term, life)
        if (other !== undefined && other.id !== life.id)
          violated(`${other.id} and ${life.id} both lead term ${event.term}`)
        else if (other !== undefined && other.number !== life.number)
          violated(`${life.id} leads term ${event.term} in two lives`)
      },
    }
  },
}
