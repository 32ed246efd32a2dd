/** Lets a state machine's package commit commands offline, after a recovery or a restore. */
import type {
  DurableSnapshotMeta,
  DurableStateMachine,
} from '../../contracts/durable-state-machine.ts'
import type { Storage, Stored } from '../../contracts/storage.ts'
import { formatCommitIndex } from '../../protocol/state/stored-commit-index.ts'
import type { Entry, LogIndex, Position } from '../../types.ts'
import { withClusterId } from '../snapshots/durable-state.ts'

/**
 * Returns the commands that a recovered or restored cluster applies before any client's command.
 * Use it to advance counters that must not repeat, as `bumpRevision` from
 * `@coracle/kv-state-machine` does.
 */
export type FirstCommands = (data: RecoveredData) => Promise<readonly Uint8Array[]>

/** The data of a stopped node, as its recovery or restore leaves it. */
export interface RecoveredData {
  readonly storage: Pick<Storage, 'entries' | 'readSnapshot'>
  /** The metadata of the snapshot in `storage`, or null if there is none. */
  readonly snapshot: DurableSnapshotMeta | null
  /** The position of the last log entry. The entire log is committed. */
  readonly last: Position
  /**
   * The node's durable state machine, if one was passed. Its snapshot is already loaded. Do not call
   * `persist`, because a recovery becomes durable only together with the commands.
   */
  readonly stateMachine: DurableStateMachine | undefined
  /** The last index in the snapshot of `stateMachine`, or 0 if there is none. */
  readonly appliedIndex: LogIndex
  /**
   * Set in a restore onto all members. Use it instead of the clock, because every member must return
   * the same commands.
   */
  readonly restoredAt?: Date
}

/**
 * Appends and commits the first commands. This is safe only in the term of a recovery or restore,
 * in which no other node has entries. `mark` is added to the stored commit index.
 */
export async function commitFirstCommands(
  firstCommands: FirstCommands,
  data: RecoveredData & { readonly storage: Storage },
  { hardState, owner }: Pick<Stored, 'hardState' | 'owner'>,
  isRestored = false,
): Promise<void> {
  const entries = await createFirstEntries(firstCommands, data, owner)
  const commitIndex = formatCommitIndex({
    commitIndex: data.last.index + entries.length,
    isRestored,
  })
  await data.storage.append({ reset: null, entries, hardState: { ...hardState, commitIndex } })
}

/** Returns the first commands as the entries that follow `data.last`. */
export async function createFirstEntries(
  firstCommands: FirstCommands,
  data: RecoveredData,
  owner: Stored['owner'],
): Promise<readonly Entry[]> {
  const { term, index } = data.last
  const snapshot = data.snapshot && withClusterId(data.snapshot, owner?.cluster ?? null)
  const commands = await firstCommands({ ...data, snapshot })
  return commands.map((command, at): Entry => ({
    type: 'command',
    term,
    index: index + 1 + at,
    data: command,
  }))
}
