import { LogOutline } from '../contracts/log-outline.ts'
import { StorageError } from '../contracts/storage-error.ts'
import type { Storage } from '../contracts/storage.ts'
import { storedMemberships } from '../node/initial-membership.ts'
import { CLUSTER_ID_INDEX } from '../protocol/cluster-id.ts'
import { type NodeId, ORIGIN } from '../types.ts'
import type { Report } from './reports.ts'
import { type View, viewOf } from './view.ts'

/**
 * Reads the view of a stopped replica, and closes the storage. `known` supplies the identity, and a
 * membership that only the state machine's files have. `log` is undefined after an error that may be
 * temporary. The replica's own start reports such errors.
 */
export async function readStoredView(
  storage: Storage,
  self: NodeId,
  known: View | undefined,
): Promise<{ readonly view: View | undefined; readonly log: Report['log'] }> {
  await using _ = storage
  const [loaded] = await Promise.allSettled([storage.load()])
  if (loaded.status === 'rejected') {
    const isCorrupt = loaded.reason instanceof StorageError && loaded.reason.code === 'CORRUPT'
    return { view: known, log: isCorrupt ? 'corrupt' : undefined }
  }
  const { value: stored } = loaded
  const { lastIndex: index, owner, hardState } = stored
  const installed = stored.snapshot?.position ?? ORIGIN
  // A log without entries ends at its compaction point.
  const term = new LogOutline(stored).termAt(index) ?? stored.compacted.term
  const last = installed.index > index ? installed : { index, term }
  const membership = storedMemberships(stored).at(-1)?.membership
  if (membership === undefined) return { view: known && { ...known, ...last }, log: 'readable' }
  const isCommitted = Math.max(hardState.commitIndex, stored.compacted.index) >= CLUSTER_ID_INDEX
  const cluster = known?.cluster ?? (isCommitted ? (owner?.cluster ?? null) : null)
  return { view: viewOf(self, membership, last, { ...known, cluster }), log: 'readable' }
}
