/**
 * Selects the adapter for a kind of state machine, and checks that the state belongs to the log.
 * Startup, recovery and `@coracle/cluster` share these checks.
 */
import { type DurableStateMachine, isDurable } from '../../contracts/durable-state-machine.ts'
import type { StateMachine } from '../../contracts/state-machine.ts'
import type { Stored } from '../../contracts/storage.ts'
import { RaftError } from '../../errors.ts'
import type { SnapshotMeta } from '../../types.ts'
import { findMissingSafeguard } from '../startup/owner.ts'
import { durableAdapter } from './durable-state.ts'
import { memoryAdapter } from './memory-state.ts'
import { indexOf, type Inspection, type StateAdapter } from './state-snapshots.ts'
import { syncedAdapter } from './synced-state.ts'
import { isSynced } from './sync-point.ts'

export interface InspectedState<Result> {
  /** The state machine in a form that can be inspected again. */
  readonly machine: StateMachine<Result> | DurableStateMachine<Result>
  /** The latest snapshot or sync point, in the state machine or the storage. */
  readonly snapshot: SnapshotMeta | null
  /** Describes a check that the storage or the state machine does not support, or is null. */
  readonly warning: string | null
}

/**
 * Inspects a state machine without changing it or the storage. Rejects with `WRONG_STORAGE` if the
 * state does not belong to the storage, and with `STATE_MISSING` if it lacks compacted entries.
 */
export const inspectState: <Result>(
  machine: StateMachine<Result> | DurableStateMachine<Result>,
  inspection: Inspection,
) => Promise<InspectedState<Result>> = openState

/** Like `inspectState`, but also returns the adapter, which stays inside this package. */
export async function openState<Result>(
  machine: StateMachine<Result> | DurableStateMachine<Result>,
  inspection: Inspection,
): Promise<InspectedState<Result> & StateAdapter<Result>> {
  const { stored } = inspection
  const adapter = await selectAdapter(machine, inspection)
  const { own } = adapter
  const snapshot = indexOf(stored.snapshot) > indexOf(own) ? stored.snapshot : own
  checkNoGap(stored, snapshot, adapter.describeGap(indexOf(snapshot)))
  return { ...adapter, snapshot, warning: adapter.warning ?? findMissingSafeguard(stored, own) }
}

function selectAdapter<Result>(
  machine: StateMachine<Result> | DurableStateMachine<Result>,
  inspection: Inspection,
): StateAdapter<Result> | Promise<StateAdapter<Result>> {
  if (isDurable(machine)) return durableAdapter(machine, inspection)
  return isSynced(machine) ? syncedAdapter(machine, inspection) : memoryAdapter(machine, inspection)
}

/** Throws `STATE_MISSING` if the log starts after `snapshot`. `gap` completes the message. */
export function checkNoGap(
  { compacted }: Stored,
  snapshot: SnapshotMeta | null,
  gap: string,
): void {
  if (compacted.index <= indexOf(snapshot)) return
  throw new RaftError('STATE_MISSING', `the log starts at entry ${compacted.index + 1}, and ${gap}`)
}
