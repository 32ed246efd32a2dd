import { useState } from 'preact/hooks'
import type { Key, Pair } from '../api.ts'
import { RequestError } from '../data/request-error.ts'
import { request } from '../data/request.ts'
import { Notice } from '../parts/layout.tsx'
import { Difference } from './difference.tsx'
import { LeaseWarning } from './lease-warning.tsx'

/**
 * Optimistic concurrency control for editors. If another client changed the key, keeps the draft
 * and shows the other client's value. Overwriting that value requires the user's consent,
 * and fails if the key has changed once more. `pair` is undefined for a new key.
 */
export function useConflict(key: Key, pair: Pair | undefined) {
  /** The conflicting version, or null if the key was deleted concurrently. */
  const [theirs, setTheirs] = useState<Pair | null>()
  const [mayOverwrite, setMayOverwrite] = useState(false)
  const hasConflict = theirs !== undefined
  const guarded = async (write: (modRevision: number) => Promise<unknown>): Promise<void> => {
    try {
      await write((hasConflict ? theirs : pair)?.modRevision ?? 0)
    } catch (error) {
      if (pair && RequestError.of(error).reason === 'conflict') {
        // If this read fails, still report the conflict, whose outcome is known.
        await request('get', { key, revision: 0 }).then(setTheirs, () => {})
        setMayOverwrite(false)
      }
      throw error
    }
  }
  return {
    guarded,
    maySave: !hasConflict || mayOverwrite,
    confirmation: {
      confirm: hasConflict ? 'Overwrite' : 'Save',
      isDestructive: hasConflict,
    },
    conflict: pair && hasConflict && (
      <>
        <ConflictingChange before={pair} theirs={theirs} />
        <LeaseWarning original={pair} current={theirs} />
        <label class="consent">
          <input
            type="checkbox"
            checked={mayOverwrite}
            onChange={() => setMayOverwrite(!mayOverwrite)}
          />
          Replace the other client’s change with my version
        </label>
      </>
    ),
  }
}

function ConflictingChange({ before, theirs }: { before: Pair; theirs: Pair | null }) {
  if (theirs === null)
    return <Notice tone="warning">The key was deleted while you were editing.</Notice>
  return (
    <>
      <h3>Changed while you were editing, at revision {theirs.modRevision}</h3>
      <Difference before={before.value} after={theirs.value} />
    </>
  )
}
