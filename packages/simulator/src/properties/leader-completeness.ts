import type { LogIndex, Term } from '@coracle/raft-core'
import type { Property } from '../observers/observer.ts'

/**
 * A committed entry is in the log of every leader of a later term (Fig. 3). It is enough to check
 * the disk, because a candidate's log is durable by the time it has persisted its own vote.
 */
export const leaderCompleteness: Property = {
  name: 'leader completeness',
  watch(violated) {
    /**
     * The last index committed by each term's leader. The entry at this index belongs to that term.
     */
    const committed = new Map<Term, LogIndex>()
    const leaders = new Map<Term, string>()
    return {
      recovered() {
        committed.clear()
        leaders.clear()
      },
      happened({ id, disk }, event) {
        const { type, term } = event
        if (type === 'entries-committed' && leaders.get(term) === id)
          committed.set(term, event.index)
        if (type !== 'role-changed' || event.role !== 'leader') return
        leaders.set(term, id)
        for (const [earlier, index] of committed)
          if (earlier < term && index > disk.compactedIndex && disk.termAt(index) !== earlier)
            violated(`${id} leads term ${term} without ${earlier}/${index}, which is committed`)
      },
    }
  },
}
