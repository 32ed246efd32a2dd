import type { Stored } from '../contracts/storage.ts'
import { RaftError } from '../errors.ts'
import type { LogIndex, NodeId } from '../types.ts'

/**
 * A sentinel commit index that marks a `copyStorage` target as incomplete. The commit index is used
 * because every storage implementation persists it. Older releases also reject this value, because
 * it is beyond the end of the log.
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
 * Throws `WRONG_STORAGE` if the storage is an incomplete copy or belongs to another node. A node
 * that used another node's storage could vote twice in one term (§5.2). The node id is checked only
 * if the storage has recorded one.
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
