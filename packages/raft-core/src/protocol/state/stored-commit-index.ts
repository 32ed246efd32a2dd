/**
 * The stored commit index carries marks in its high bits, because every storage keeps that field. A marked
 * index is beyond the end of the log, so a release that does not know the mark does not start.
 */
import type { Stored } from '../../contracts/storage.ts'
import type { LogIndex } from '../../types.ts'

const RESTORED = 2 ** 49
const ALTERNATE_TOKEN = 2 ** 50
const LOST_LOG = 2 ** 51
const REJECTED = 2 ** 52
/** Replaces the whole number in the target of a copy or a restore, until that is complete. */
export const INCOMPLETE_COPY: LogIndex = Number.MAX_SAFE_INTEGER

export type RejectionCause = 'copy' | 'lost-log'

export interface MarkedCommitIndex {
  readonly commitIndex: LogIndex
  /**
   * Members that restore a backup together found their cluster like initial members (see founding.ts). Their
   * logs already have the cluster id, so the first leader's first entry takes the place of that entry. Until a
   * member knows that this entry is committed, it has this mark, and `commitIndex` is the end of the restored log.
   */
  readonly isRestored: boolean
  /** Why the storage must not be used, or null (see node/startup/rejection.ts). */
  readonly rejection: RejectionCause | null
  /** Changes the token that clears the rejection. */
  readonly hasAlternateToken: boolean
}

/** An index within the log has no marks, however high it is. `INCOMPLETE_COPY` is returned as the index. */
export function parseCommitIndex(
  stored: Pick<Stored, 'hardState' | 'lastIndex'>,
): MarkedCommitIndex {
  const { lastIndex } = stored
  const value = stored.hardState.commitIndex
  const isRejected = value >= REJECTED && value > lastIndex && value !== INCOMPLETE_COPY
  const rest = isRejected ? value % ALTERNATE_TOKEN : value
  const isRestored = rest > Math.max(lastIndex, RESTORED) && rest - RESTORED <= lastIndex
  const cause = value >= REJECTED + LOST_LOG ? 'lost-log' : 'copy'
  return {
    commitIndex: isRestored ? rest - RESTORED : rest,
    isRestored,
    rejection: isRejected ? cause : null,
    hasAlternateToken: isRejected && value % LOST_LOG >= ALTERNATE_TOKEN,
  }
}

/** Returns the number to store. */
export function formatCommitIndex(
  marked: Pick<MarkedCommitIndex, 'commitIndex'> & Partial<MarkedCommitIndex>,
): number {
  return (
    marked.commitIndex +
    (marked.isRestored ? RESTORED : 0) +
    (marked.hasAlternateToken ? ALTERNATE_TOKEN : 0) +
    (marked.rejection === 'lost-log' ? LOST_LOG : 0) +
    (marked.rejection ? REJECTED : 0)
  )
}
