import { type DurableStateMachine, isDurable } from '../contracts/durable-state-machine.ts'
import type { StateMachine } from '../contracts/state-machine.ts'
import type { Storage } from '../contracts/storage.ts'
import type { Stored } from '../contracts/storage.ts'
import { assert, RaftError } from '../errors.ts'
import type { LogIndex, NodeId, SnapshotMeta } from '../types.ts'
import type { Warn } from '../warnings.ts'
import { checkStateOwner, findMissingSafeguard } from './owner.ts'
import { withClusterId } from './snapshots/durable-state.ts'
import { discardSnapshot, restoreSnapshot } from './snapshots/memory-state.ts'
import { untilAborted } from './snapshots/snapshot-stream.ts'
import type { SnapshotInterval } from './snapshots/state-snapshots.ts'
import { encodeSyncPoint, isSynced, loadSyncPoint, type SyncedStateMachine } from './sync-point.ts'

export interface RestoredState {
  /** The latest snapshot, or null if there is none. */
  readonly snapshot: SnapshotMeta | null
  /** The last index applied to the state machine. */
  readonly appliedIndex: LogIndex
  /** How many bytes the log must grow before the next snapshot, or 0 if unknown. */
  readonly interval: SnapshotInterval
}

/** Inputs for restoring state at startup. */
interface Dependencies<Machine> {
  readonly id: NodeId
  readonly storage: Storage
  /** The result of loading the storage. */
  readonly stored: Stored
  readonly stateMachine: Machine
  readonly signal: AbortSignal
  readonly warn: Warn
}

/** Restores the state machine at node startup. */
export async function restoreState(
  parts: Dependencies<StateMachine | DurableStateMachine>,
): Promise<RestoredState> {
  const { stateMachine, stored } = parts
  if (isSynced(stateMachine)) return await restoreSynced({ ...parts, stateMachine })
  if (!isDurable(stateMachine)) return await restoreMemory({ ...parts, stateMachine })
  const snapshot = await openDurable({ ...parts, stateMachine })
  checkDurableSnapshot(stored, snapshot)
  return { snapshot, appliedIndex: indexOf(snapshot), interval: 0 }
}

/** Throws `STATE_MISSING` if there is a gap between a state machine's own data and the log. */
export function checkDurableSnapshot(
  { compacted }: Stored,
  snapshot: SnapshotMeta | null,
  kind = 'snapshot',
): void {
  if (compacted.index <= indexOf(snapshot)) return
  throw new RaftError(
    'STATE_MISSING',
    `the log starts at entry ${compacted.index + 1}, and the newest ${kind} of the state ` +
      `machine ends at ${indexOf(snapshot)}: start the node with the state that belongs to its log. ` +
      'If that state is lost, replace this member',
  )
}

/**
 * Throws `STATE_MISSING` if the storage has a compacted log but no snapshot. This happens if the
 * node previously ran with a durable state machine.
 */
export function checkStoredSnapshot({ compacted, snapshot }: Stored): void {
  if (compacted.index === 0 || indexOf(snapshot) > 0) return
  throw new RaftError(
    'STATE_MISSING',
    `the log starts at entry ${compacted.index + 1}, and the storage has no snapshot; nothing was ` +
      'changed. If this node last ran with a durable (on-disk) state machine, the snapshot is in ' +
      'its files: pass that state machine as stateMachine. Otherwise, replace this member',
  )
}

async function restoreMemory(parts: Dependencies<StateMachine>): Promise<RestoredState> {
  const { storage, stateMachine, signal } = parts
  checkStoredSnapshot(parts.stored)
  warnOfMissingSafeguard(parts, null)
  const { snapshot } = parts.stored
  const durableIndex = stateMachine.durableIndex ?? 0
  if (durableIndex >= indexOf(snapshot))
    return { snapshot, appliedIndex: durableIndex, interval: 0 }
  const interval = await restoreSnapshot(storage, stateMachine, signal)
  return { snapshot, appliedIndex: indexOf(snapshot), interval }
}

/**
 * Continues from the state machine's own database. The storage has a newer snapshot only if a restore
 * is pending: after a crash, a backup restore or an import, or when sync points are first used.
 */
async function restoreSynced(parts: Dependencies<SyncedStateMachine>): Promise<RestoredState> {
  const { id, storage, stored, stateMachine, signal } = parts
  const own = loadSyncPoint(stored, stateMachine, id)
  const copy = indexOf(stored.snapshot) > 0 ? stored.snapshot : null
  const snapshot = own ?? copy
  checkDurableSnapshot(stored, snapshot, 'sync point')
  warnOfMissingSafeguard(parts, null)
  let appliedIndex = Math.max(stateMachine.durableIndex ?? 0, indexOf(own))
  if (own === null && copy !== null) {
    await restoreSnapshot(storage, stateMachine, signal)
    const meta = withClusterId(copy, stored.owner?.cluster ?? null)
    await stateMachine.saveSyncPoint(encodeSyncPoint(id, meta))
    appliedIndex = indexOf(copy)
  }
  if (copy !== null) await discardSnapshot(storage)
  return { snapshot, appliedIndex, interval: 0 }
}

/**
 * Opens a durable state machine and returns its latest snapshot. If the Raft storage has a newer
 * snapshot, the state machine imports it first. This happens after restoring a backup, or after
 * switching from an in-memory state machine.
 */
async function openDurable(parts: Dependencies<DurableStateMachine>): Promise<SnapshotMeta | null> {
  const { storage, stateMachine, signal } = parts
  const { snapshot } = parts.stored
  const own = await stateMachine.loadSnapshot({ signal })
  checkStateOwner(parts.stored, own)
  warnOfMissingSafeguard(parts, own)
  if (indexOf(snapshot) === 0) return own
  const newest = newerOf(own, snapshot)
  if (newest === snapshot) {
    const source = await storage.readSnapshot()
    assert(source !== null, 'the snapshot returned by load is readable')
    const meta = withClusterId(source.meta, parts.stored.owner?.cluster ?? null)
    await stateMachine.writeSnapshot(meta, untilAborted(source.chunks, signal))
    await stateMachine.adopt({ signal })
  }
  await discardSnapshot(storage)
  return newest
}

function warnOfMissingSafeguard(parts: Dependencies<unknown>, state: SnapshotMeta | null): void {
  const missing = findMissingSafeguard(parts.stored, state)
  if (missing !== null) parts.warn(missing)
}

/** Returns the snapshot with the higher index, or `a` if they are equal. */
export function newerOf(a: SnapshotMeta | null, b: SnapshotMeta | null): SnapshotMeta | null {
  return indexOf(b) > indexOf(a) ? b : a
}

function indexOf(snapshot: SnapshotMeta | null): LogIndex {
  return snapshot?.position.index ?? 0
}
