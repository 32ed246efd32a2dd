/**
 * A sync point records how far a state machine has synced its own database. The log can be compacted
 * up to that point without a snapshot. It also identifies the node that owns the database.
 */
import { checkInteger } from '../../arguments/checks.ts'
import {
  type DurableSnapshotMeta,
  type DurableStateMachine,
  isDurable,
} from '../../contracts/durable-state-machine.ts'
import type { StateMachine } from '../../contracts/state-machine.ts'
import type { Storage, Stored } from '../../contracts/storage.ts'
import { RaftError } from '../../errors.ts'
import type { LogIndex, NodeId } from '../../types.ts'
import { checkMembership } from '../arguments.ts'
import { checkStateOwner } from '../startup/owner.ts'
import { lastIndexWith } from './state-snapshots.ts'

const FORMAT = 1
const REPLAY_BYTES = 1 << 20
/** The longest run of entries that is taken for failed commands, whose index was not stored. */
const MAX_FAILED_ENTRIES = 100

/**
 * What the data must include. The position does not show that, because the last entries need not be
 * commands. Release 0.7 omits both fields.
 */
export interface SyncedIndexes {
  /** The state machine's `durableIndex`. */
  readonly dataIndex?: LogIndex
  /**
   * The last applied command, if `durableIndex` is not kept up to date. Data that ends earlier may
   * still be complete, because a state machine might not store the index of a failed command.
   */
  readonly commandIndex?: LogIndex
}

interface SyncPoint extends DurableSnapshotMeta, SyncedIndexes {
  readonly format: number
  readonly node: NodeId
}

export type SyncedStateMachine<Result = unknown> = StateMachine<Result> &
  Required<Pick<StateMachine, 'saveSyncPoint'>>

export function isSynced<Result>(
  machine: StateMachine<Result> | DurableStateMachine<Result>,
): machine is SyncedStateMachine<Result> {
  return !isDurable(machine) && machine.saveSyncPoint !== undefined
}

export function encodeSyncPoint(node: NodeId, meta: DurableSnapshotMeta & SyncedIndexes): string {
  return JSON.stringify({ format: FORMAT, node, ...meta } satisfies SyncPoint)
}

/**
 * Returns the sync point from which node `id` continues. Returns null if there is none, or if the
 * snapshot in the storage must be restored, which replaces whatever a crash has left of the state.
 * Throws `WRONG_STORAGE` if the state does not belong to the storage, and `STATE_MISSING` if its data
 * is older than its sync point.
 */
export function loadSyncPoint(
  stored: Stored,
  machine: StateMachine,
  id: NodeId | undefined,
): DurableSnapshotMeta | null {
  if (!isSynced(machine)) return null
  const point = decodeSyncPoint(machine.syncPoint)
  const durableIndex = machine.durableIndex ?? 0
  const syncedIndex = point?.position.index ?? 0
  const snapshotIndex = stored.snapshot?.position.index ?? 0
  const isOwn = point?.node === id
  const needsRestore = snapshotIndex > (isOwn ? syncedIndex : 0)
  // A snapshot may contain the sync point of the node that took it, at the snapshot's own index. An
  // interrupted restore leaves that sync point behind, which names another cluster after a backup.
  const isFromSnapshot =
    needsRestore && syncedIndex === snapshotIndex && durableIndex <= snapshotIndex
  if (!isFromSnapshot) checkStateOwner(stored, point)
  if (point !== null && !isOwn && !needsRestore)
    reject(`the state belongs to node ${point.node}, not to ${id}`)
  const lastIndex = lastIndexWith(stored, snapshotIndex > syncedIndex ? stored.snapshot : point)
  if (durableIndex > lastIndex)
    reject(
      `the state has data up to entry ${durableIndex}, but the log ends at ${lastIndex}: it belongs ` +
        'to another log, or was restored from a snapshot that its sender began to read too late',
    )
  if (point === null || needsRestore) return null
  const { position, membership, membershipIndex, clusterId, dataIndex = 0 } = point
  const { commandIndex = 0 } = point
  // A `durableIndex` that has not advanced since the previous start may be a constant.
  const lacksCommands =
    durableIndex > dataIndex &&
    !canReplay(stored, durableIndex) &&
    commandIndex - durableIndex > MAX_FAILED_ENTRIES
  const neededIndex = lacksCommands ? commandIndex : dataIndex
  if (durableIndex < neededIndex)
    throw new RaftError(
      'STATE_MISSING',
      `the state machine's durableIndex is ${durableIndex}, but its sync point covers the command ` +
        `at entry ${neededIndex}; nothing was modified. Start the node with the data that belongs to ` +
        'that sync point. If that data is lost, replace this member',
    )
  return { position, membership, membershipIndex, ...(clusterId !== undefined && { clusterId }) }
}

/** Applies the commands that the sync point covers, and that the data may lack (`commandIndex`). */
export async function replayToSyncPoint(
  storage: Storage,
  stored: Stored,
  machine: StateMachine,
): Promise<void> {
  const durableIndex = machine.durableIndex ?? 0
  if (!canReplay(stored, durableIndex)) return
  const end = (decodeSyncPoint(machine.syncPoint)?.commandIndex ?? 0) + 1
  for (let from = durableIndex + 1; from < end;) {
    const entries = await storage.entries(from, end, { maxBytes: REPLAY_BYTES })
    await machine.apply(entries.filter(({ type }) => type === 'command'))
    from += entries.length
  }
}

/** Returns a warning if the data may lack commands that the log no longer has, and otherwise null. */
export function findUnverifiedCommands(stored: Stored, machine: StateMachine): string | null {
  const durableIndex = machine.durableIndex ?? 0
  const commandIndex = decodeSyncPoint(machine.syncPoint)?.commandIndex ?? 0
  if (durableIndex >= commandIndex || canReplay(stored, durableIndex)) return null
  return (
    `the state machine's durableIndex is ${durableIndex}, but its sync point covers the command at ` +
    `entry ${commandIndex}. The node assumes that the data is complete: if it is an older copy, ` +
    'replace this member. To avoid this warning, store the index of every command, also if it fails'
  )
}

/** At index 0, the data may be complete, because a state machine need not store an index at all. */
function canReplay({ compacted }: Stored, durableIndex: LogIndex): boolean {
  return durableIndex > 0 && durableIndex >= compacted.index
}

function decodeSyncPoint(text: string | null | undefined): SyncPoint | null {
  if (text === undefined || text === null || text === '') return null
  try {
    const point = JSON.parse(text) as SyncPoint
    if (point.format !== FORMAT) throw new RangeError(`unknown format ${point.format}`)
    checkInteger('index', point.position.index)
    checkMembership(point.membership)
    return point
  } catch (cause) {
    throw new RaftError(
      'WRONG_STORAGE',
      "the state machine's syncPoint is corrupt or from a newer release; nothing was modified: " +
        'return exactly the string that saveSyncPoint received',
      { cause },
    )
  }
}

function reject(reason: string): never {
  throw new RaftError(
    'WRONG_STORAGE',
    `${reason}; neither the state nor the storage was modified. Check both locations. ` +
      'If the right data is lost, replace this member with one whose state is empty',
  )
}
