/**
 * Delete-only commits for a database that has reached its quota. The server then rejects any `txn`
 * that contains a put, so these commits omit the usual puts to the session key and deletion
 * markers.
 */
import { ClientError } from '@coracle/etcd-client'
import { tooLarge, unknownOutcome } from '../base/errors.ts'
import type { Attempt } from './attempt.ts'
import { Batch } from './batch.ts'
import { FAIL_FAST } from './cluster-link.ts'
import type { Store } from './store.ts'

export function onlyDeletes({ writes }: Attempt): boolean {
  return [...writes.values()].every((value) => value === undefined)
}

/**
 * Commits a delete-only transaction. Unlike `Session.commit`, this cannot determine the outcome if
 * the response is lost. The commit checks the revision of a deleted key, so a duplicated request is
 * applied only once.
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
  // None of the keys exist in the snapshot, so there is nothing to commit.
  if (witness === undefined) return true
  const txn = {
    compare: [{ key: witness.key, modRevision: witness.modRevision }, ...batch.conditions.values()],
    success: Array.from(batch.writes.keys(), (key) => ({ delete: key })),
    failure: [{ get: witness.key }],
  }
  const { succeeded, results, revision } = await store.link
    .txn(txn, { ...FAIL_FAST, signal, rest: () => store.pacer.yield() })
    .catch((error: unknown) => {
      const isRefused = error instanceof ClientError && error.outcome === 'not-applied'
      throw isRefused ? error : unknownOutcome(error)
    })
  if (succeeded) {
    store.link.lastCommit = revision
    return true
  }
  // If the key has been deleted since the snapshot, the outcome is unknown. A duplicate of this
  // request may have deleted the key.
  const createRevision = results[0]?.[0]?.createRevision ?? Infinity
  if (createRevision > snapshot.revision) throw unknownOutcome(undefined)
  return false
}

/**
 * Recreates missing deletion markers (the keys used to detect deletes within a range). Markers are
 * removed while the database is full, and a commit that checks a missing marker fails.
 */
export async function restoreMarkers({ link }: Store, { markers }: Batch): Promise<void> {
  for (const key of markers)
    await link.txn({ compare: [{ key, version: 0 }], success: [{ put: key, value: '' }] })
}
