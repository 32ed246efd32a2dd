/**
 * Lets transactions delete rows when the storage quota is exceeded. In that state, the server
 * rejects any `txn` that contains a put. These commits therefore skip the metadata updates that a
 * normal commit makes.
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
 * Commits a transaction that only deletes keys. If the response is lost, the outcome is unknown,
 * because recording the commit would require a put. The request is conditional on the revision of
 * one deleted key, so it cannot be applied twice.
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
  if (excess !== null) throw tooLarge(`while the storage quota is exceeded, it needs ${excess}`)
  await Promise.all(Array.from(writes.keys(), (key) => snapshot.load(key)))
  const guard = [...writes.keys()]
    .map((key) => snapshot.peek(key))
    .find((stored) => stored?.value !== undefined)
  // None of the keys exist in the snapshot, so there is nothing to commit.
  if (guard === undefined) return true
  const txn = {
    compare: [{ key: guard.key, modRevision: guard.modRevision }, ...batch.conditions.values()],
    success: Array.from(batch.writes.keys(), (key) => ({ delete: key })),
    failure: [{ get: guard.key }],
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
  // The comparison failed. If the compared key was deleted after the snapshot, a duplicate of this
  // request may have deleted it, so the outcome is unknown.
  const createRevision = results[0]?.[0]?.createRevision ?? Infinity
  if (createRevision > snapshot.revision) throw unknownOutcome(undefined)
  return false
}

/**
 * Recreates any missing deletion markers, so that the batch can commit when retried. A deletion
 * marker is a key that is updated on every delete from a table. While the storage quota is
 * exceeded, markers cannot be updated and are deleted instead.
 */
export async function restoreMarkers({ link }: Store, { markers }: Batch): Promise<void> {
  for (const key of markers)
    await link.txn({ compare: [{ key, version: 0 }], success: [{ put: key, value: '' }] })
}
