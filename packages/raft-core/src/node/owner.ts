import type { Stored } from '../contracts/storage.ts'
import { RaftError } from '../errors.ts'
import type { LogIndex, NodeId } from '../types.ts'

/**
 * A sentinel commit index that marks the target of `copyStorage` as incomplete. The commit index is
 * used because every storage implementation persists it. Older releases also reject the sentinel at
 * startup, because it is past the end of the log.
 */
export const INCOMPLETE_COPY: LogIndex = Number.MAX_SAFE_INTEGER

/** Throws `WRONG_STORAGE` if a copy to the storage was interrupted. */
export function checkComplete({ hardState }: Stored, name: string): void {
  if (hardState.commitIndex !== INCOMPLETE_COPY) return
  throw new RaftError(
    'WRONG_STORAGE',
    `${name} is an incomplete copy, and was not changed: delete it, and run copyStorage again ` +
      'from the original storage',
  )
}

/**
 * Throws `WRONG_STORAGE` if the storage is an incomplete copy or belongs to another node. Using
 * another node's state could cause two votes in one term (§5.2). A storage with no recorded owner
 * passes the ownership check.
 */
export function checkOwner(stored: Stored, id: NodeId): void {
  checkComplete(stored, 'the storage')
  const { owner } = stored
  if (owner === undefined || owner === null || owner.node === id) return
  throw new RaftError(
    'WRONG_STORAGE',
    `the storage belongs to node ${owner.node}, not to ${id}: start the node with its own storage`,
  )
}
