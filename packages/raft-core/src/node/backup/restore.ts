import { checkOptional, wrongType } from '../../checks.ts'
import type { Storage } from '../../contracts/storage.ts'
import { type Environment, systemEnvironment } from '../../environment.ts'
import { RECOVERY_TERM_STEP } from '../../protocol/removal.ts'
import type { NodeId } from '../../types.ts'
import { warnUnknownOptions } from '../../warnings.ts'
import { checkStorage, checkWaiting, idFrom, textFrom } from '../arguments.ts'
import { checkEmpty, type Import, importSnapshot } from '../bootstrap-from-state.ts'
import type { FirstCommands } from '../first-commands.ts'
import { counterAt } from '../raise.ts'
import type { Waiting } from '../requests.ts'
import { closeIterator, prefetchFirst, watchFailure } from '../snapshots/snapshot-stream.ts'
import { decodeBackup } from './backup-format.ts'

export interface RestoreNodeOptions extends Waiting {
  /** The id of the new cluster's first member, which owns the storage. */
  readonly id: NodeId
  /** The address at which the other members will reach the first member. */
  readonly address: string
  /** Commands to commit before any other, for example to advance counters that must not repeat. */
  readonly firstCommands?: FirstCommands | undefined
  /** Provides the wall clock for the term, and the randomness for the cluster id. Default: the system's. */
  readonly environment?: Environment | undefined
}

const OPTIONS = ['id', 'address', 'firstCommands', 'environment', 'signal'] as const

/**
 * Restores the backup of a node or a group as a new single-member cluster, which rejects the old members
 * and has a higher term. Afterwards, reopen the storage, start the node with an empty state machine and
 * without `membership`, and add the other members with `addMember`. For a key-value store, call
 * `restoreKvStore` instead.
 *
 * Rejects with `WRONG_STORAGE`, and writes nothing, if the storage is not empty. Rejects with a RangeError
 * if the backup is corrupt, truncated or of another kind. After a failure or a crash, no node starts on
 * what was written: delete the storage, and try again. `backup` is always closed.
 *
 * @example
 * await using storage = levelStorage({ location: 'data/raft' })
 * await restoreNode(storage, createReadStream('orders.backup'), { id: 'd', address: '10.0.0.4:7000' })
 */
export function restoreNode(
  storage: Storage,
  backup: AsyncIterable<Uint8Array>,
  options: RestoreNodeOptions,
): Promise<void> {
  return withBackup(backup, async (chunks) => {
    checkStorage(storage)
    checkWaiting(options)
    checkOptional(options, { firstCommands: 'function' })
    warnUnknownOptions('restoreNode', options, OPTIONS)
    const { firstCommands, environment = systemEnvironment() } = options
    const signal = options.signal ?? new AbortController().signal
    const peer = { id: idFrom('id', options.id), address: textFrom('address', options.address) }
    await checkEmpty(storage)
    await importBackup(storage, chunks, { peer, environment, firstCommands, signal })
  })
}

/** Lends the caller's stream to `use`, and then closes it. */
export async function withBackup<Value>(
  backup: AsyncIterable<Uint8Array>,
  use: (chunks: AsyncIterable<Uint8Array>) => Promise<Value>,
): Promise<Value> {
  if (!(Symbol.asyncIterator in Object(backup)))
    throw wrongType('backup', 'an async iterable', backup)
  // A stream that fails before it is read, such as that of a missing file, would crash the process.
  const chunks = prefetchFirst(backup)
  return await use(chunks).finally(() => closeIterator(chunks))
}

/** Writes a backup into a storage that is loaded and empty. */
export function importBackup(
  storage: Storage,
  backup: AsyncIterable<Uint8Array>,
  { signal, ...target }: Omit<Import, 'position'> & Required<Waiting>,
): Promise<void> {
  return decodeBackup(watchFailure(backup, signal).chunks, (last, chunks) => {
    // A term that serves as a fencing token must not repeat, even if a backup is restored twice.
    const byClock = counterAt(target.environment.timeOfDay?.() ?? 0)
    const term = Math.max(byClock, last.term + RECOVERY_TERM_STEP)
    return importSnapshot(storage, chunks, { ...target, position: { term, index: last.index } })
  })
}
