/** Detects `@coracle/tables` databases that an in-place restore had locked at the restore point. */
import { CLOSED_CATALOG, TablesLayout } from '@coracle/etcd-protocol/internal'
import type { KvChange } from '@coracle/kv-state-machine'

const LOCK = Buffer.from(CLOSED_CATALOG)

export function isLocked(catalog: Uint8Array | undefined): boolean {
  return catalog?.length === LOCK.length && LOCK.equals(catalog)
}

/**
 * Returns a warning for each database that is locked at the end of `history`. It examines the
 * catalogs, because `put-back` writes its marker key only if the user has permission.
 */
export async function describeLockedDatabases(
  history: AsyncIterable<readonly KvChange[]>,
): Promise<readonly string[]> {
  const lockRevisions = new Map<string, number>()
  for await (const changes of history)
    for (const { kv, isDeletion } of changes) {
      const isLock = !isDeletion && isLocked(kv.value)
      if (!isLock && lockRevisions.size === 0) continue
      const database = TablesLayout.parseCatalogKey(Buffer.from(kv.key).toString())
      if (database === undefined) continue
      if (!isLock) lockRevisions.delete(database)
      // A rerun of an interrupted restore locks the database again, so keep the first revision.
      else if (!lockRevisions.has(database)) lockRevisions.set(database, kv.modRevision)
    }
  return [...lockRevisions].map(
    ([database, revision]) =>
      `the database ${database} is locked and may be half-written, because an in-place restore (put-back) was in progress at this restore point. Choose a point before revision ${revision} or after that restore, or run put-back for ${database} on the restored cluster`,
  )
}
