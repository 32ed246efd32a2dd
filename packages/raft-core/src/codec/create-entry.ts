import type { Mutable } from './mutable.ts'
import type { Entry, EntryType, LogIndex, Term } from '../types.ts'

/**
 * Creates an entry without an object literal. **This relies on V8's heuristics,** and only affects speed.
 *
 * If one batch of a literal's objects happens to survive a collection, V8 allocates all later ones in the
 * old generation, where only a major collection frees them and their data. `--trace-pretenuring-statistics`
 * shows it. `Proposal` and `createApplied` avoid literals for the same reason.
 */
export function createEntry(index: LogIndex, term: Term, type: EntryType, data: Uint8Array): Entry {
  const entry = {} as Mutable<Entry>
  entry.index = index
  entry.term = term
  entry.type = type
  entry.data = data
  return entry
}
