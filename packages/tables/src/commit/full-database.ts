/**
 * A database at its quota refuses every `txn` with a put, and an ordinary commit has two kinds: that of
 * its session, and those of the deletion markers. Deletions are the way out, so they commit without both.
 */
import { ClientError } from '@coracle/etcd-client'
import { tooLarge, unknownOutcome } from '../base/errors.ts'
import type { Attempt } from './attempt.ts'
import { Batch } from './batch.ts'
import { AT_ONCE } from './link.ts'
import type { Store } from './store.ts'

export function onlyDeletes({ writes }: Attempt): boolean {
  return [...writes.values()].every((value) => value === undefined)
}

/**
 * Resolves and rejects as the commit of a session does, but a lost answer stays unknown. In place of the
 * session's key, one of the deleted keys keeps a request that a proxy repeats from being applied twice.
 */
export async function commitDeletions(
  store: Store,
  attempt: Attempt,
  signal: AbortSignal,
): Promise<boolean> {
  const { snapshot, writes } = attempt
  await attempt.listCounted(store.maxTxnOps)
  const batch = new Batch(store, snapshot, { mayPut: false })
  const excess = await batch.add(attempt)
  if (excess !== null) throw tooLarge(`in a full database it needs ${excess}`)
  await Promise.all(Array.from(writes.keys(), (key) => snapshot.load(key)))
  const witness = [...writes.keys()]
    .map((key) => snapshot.peek(key))
    .find((stored) => stored?.value !== undefined)
  // An attempt that changes nothing took place at the revision of its snapshot.
  if (witness === undefined) return true
  const txn = {
    compare: [{ key: witness.key, modRevision: witness.modRevision }, ...batch.conditions.values()],
    success: Array.from(batch.writes.keys(), (key) => ({ delete: key })),
    failure: [{ get: witness.key }],
  }
  const { succeeded, results, revision } = await store.link
    .txn(txn, { ...AT_ONCE, signal, rest: () => store.pacer.rest() })
    .catch((error: unknown) => {
      const isRefused = error instanceof ClientError && error.outcome === 'not-applied'
      throw isRefused ? error : unknownOutcome(error)
    })
  if (succeeded) {
    store.link.lastCommit = revision
    return true
  }
  // If the witness was deleted since the snapshot, a copy of this request may have done it.
  const createRevision = results[0]?.[0]?.createRevision ?? Infinity
  if (createRevision > snapshot.revision) throw unknownOutcome(undefined)
  return false
}

/** A missing marker fails each commit that relies on it, since it may stand for such deletions. */
export async function restoreMarkers({ link }: Store, { markers }: Batch): Promise<void> {
  for (const key of markers)
    await link.txn({ compare: [{ key, version: 0 }], success: [{ put: key, value: '' }] })
}
