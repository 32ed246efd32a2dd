import {
  type FirstCommands,
  type RestoreMemberOptions,
  restoreNode,
  type RestoreNodeOptions,
  type Storage,
} from '@coracle/raft-core'
import { CodecError } from '@coracle/raft-core/codec'
import { copyOptions, RESTORE_OPTIONS } from '@coracle/raft-core/internal'
import { bumpRevision } from './bump-revision.ts'

/**
 * Restores the result of `kv.backup()`, as `restoreNode` does, and with the same errors. `firstCommands`
 * defaults to `bumpRevision()`, so that no revision or fencing token repeats. Either state machine can
 * start on the restored storage.
 *
 * @example
 * await using storage = levelStorage({ location: 'data/raft' })
 * const backup = createReadStream('kv.backup')
 * // Pass the same `membership` and `restoredAt` on every member.
 * await restoreKvStore(storage, backup, { id: 'a', membership, restoredAt })
 */
export function restoreKvStore(
  storage: Storage,
  backup: AsyncIterable<Uint8Array> | Uint8Array,
  options: RestoreNodeOptions | RestoreMemberOptions,
): Promise<void> {
  const bump: FirstCommands = (data) =>
    bumpRevision({ environment: options.environment })(data).catch(explain)
  const given = copyOptions(options, RESTORE_OPTIONS)
  return restoreNode(storage, backup, { ...given, firstCommands: options?.firstCommands ?? bump })
}

/** The checksum was correct, so a snapshot that cannot be decoded is not corrupt. */
function explain(cause: unknown): never {
  if (!(cause instanceof CodecError)) throw cause
  throw new RangeError(
    'this is not the backup of a key-value store, or is from a later release: delete the storage. ' +
      'Restore the backup of another state machine with restoreNode of @coracle/raft-core',
    { cause },
  )
}
