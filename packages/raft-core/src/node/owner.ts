import type { Stored } from '../contracts/storage.ts'
import { RaftError } from '../errors.ts'
import type { LogIndex, NodeId } from '../types.ts'

/**
 * A special commit index that marks a storage as incomplete while `copyStorage` writes to it. Every
 * storage implementation can store this value. Older releases also refuse to start with it, because
 * it is past the end of the log.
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
 * another node's state could cause two votes in one term (§5.2). Accepts storages that are empty or
 * do not record an owner.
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
