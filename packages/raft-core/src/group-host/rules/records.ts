/** What a process stores about a group name, as JSON. The record outlives the name's replicas. */
import { assert } from '../../errors.ts'
import type { NodeId, Peer, Term } from '../../types.ts'
import type { Move } from '../contract.ts'
import { isSameGroup } from './identity.ts'
import { generationAmong, type View } from '../view.ts'

/** A deleted group. */
export interface Tombstone extends View {
  /** True until a majority of the voters is known to have stopped. */
  readonly isPending?: boolean | undefined
}

/** The fields that outlive a replica. */
interface History {
  /** The generation of the latest replica, or -1 if there was none. No earlier one can return. */
  readonly generation: number
  /** The latest group from which a replica was removed, and which may still exist elsewhere. */
  readonly left?: View | undefined
  /** The latest groups of this name that were deleted. */
  readonly deleted: readonly Tombstone[]
  /** The move that gives a group its members back after a rollback. */
  readonly rebuild?: { readonly identity: string; readonly move: Move } | undefined
}

interface ReplicaFields {
  /** The replica's group. Unknown until a host has read the log of release 0.7. */
  readonly identity?: View | undefined
  /** The initial members, until the group has committed its first entry. */
  readonly founders?: readonly Peer[] | undefined
  /** The replica was added to its group in this term or earlier. */
  readonly joinedTerm?: Term | undefined
  /** True if the group was created without a host, so that its members may not detect a rollback. */
  readonly predatesHost?: boolean | undefined
  /** True if the replica is an old copy, which has forgotten votes. It never runs again. */
  readonly isRolledBack?: boolean | undefined
  /** Set during a recovery. If the log has reached `term`, the replica gets this identity and move. */
  readonly recovery?:
    | { readonly id: string; readonly term: Term; readonly move?: Move | undefined }
    | undefined
  /** Set while the replica is unloaded, to the host's `unloadEpoch`. `identity` is then exact. */
  readonly unloadedIn?: number | undefined
  /** True if the replica was unloaded without a leader. */
  readonly needsLeader?: boolean | undefined
}

/** A record in which only the `Allowed` fields of a replica can be set. */
type InState<State, Allowed extends keyof ReplicaFields> = History & {
  readonly state: State
} & Pick<ReplicaFields, Allowed> & {
    readonly [Field in Exclude<keyof ReplicaFields, Allowed>]?: undefined
  }

type GoneRecord = InState<'gone', never>
/** A backup is being restored, so the data is incomplete. */
type ImportingRecord = InState<'importing', 'identity'>
/** The replica starts with the host, unless it is rolled back or being recovered. */
export type LoadedRecord = InState<
  'live',
  Exclude<keyof ReplicaFields, 'unloadedIn' | 'needsLeader'>
>
export type UnloadedRecord = InState<
  'live',
  Exclude<keyof ReplicaFields, 'founders' | 'isRolledBack' | 'recovery'>
> & {
  readonly identity: View
  readonly unloadedIn: number
}
export type GroupRecord = GoneRecord | ImportingRecord | LoadedRecord | UnloadedRecord

/** The record of a new replica, without the history of its name. */
export type NewRecord<Full = LoadedRecord | ImportingRecord> = Full extends History
  ? Omit<Full, 'left' | 'deleted' | 'rebuild'>
  : never

export const NO_RECORD: GroupRecord = { generation: -1, state: 'gone', deleted: [] }
export const MAX_TOMBSTONES = 8

/** Asserts that a save follows the state diagram in the manual's design/groups.md. */
export function checkTransition(from: GroupRecord, to: GroupRecord): void {
  assert(to.generation >= from.generation, 'a generation never decreases')
  if (to.state === 'gone') return
  if (from.state === 'gone')
    return assert(to.generation > from.generation, 'a new replica has a new generation')
  assert(to.generation === from.generation, 'a replica keeps its generation')
  assert(to.state === 'live' || from.state === 'importing', 'a restore starts without a replica')
  if (from.recovery !== undefined && to.identity?.id === from.recovery.id) return
  assert(!from.isRolledBack || to.isRolledBack === true, 'only a recovery lets an old copy run')
  const { id, cluster = null } = from.identity ?? {}
  assert(
    id === undefined || cluster === null || to.identity?.id === id,
    'only a recovery changes the identity of a group that has committed an entry',
  )
}

/** Whether the host must work on this name although it has no data. */
export function hasPendingWork({ deleted, rebuild }: GroupRecord): boolean {
  return rebuild !== undefined || deleted.some(({ isPending }) => isPending)
}

export function needsRebuild({ isRolledBack, rebuild }: GroupRecord): boolean {
  return isRolledBack === true || rebuild !== undefined
}

export function isUnloaded(record: GroupRecord): record is UnloadedRecord {
  return record.unloadedIn !== undefined
}

export function asLoaded(record: LoadedRecord | UnloadedRecord): LoadedRecord {
  return { ...record, unloadedIn: undefined, needsLeader: undefined }
}

export function isDeletedIn({ deleted }: GroupRecord, group: View): boolean {
  return deleted.some((tombstone) => isSameGroup(group, tombstone))
}

/** Records a deletion without affecting the replica, which belongs to another group. */
export function withTombstone(record: GroupRecord, tombstone: Tombstone): GroupRecord {
  const others = record.deleted.filter((other) => !isSameGroup(other, tombstone))
  const left = record.left && !isSameGroup(record.left, tombstone) ? record.left : undefined
  return { ...record, left, deleted: [...others, tombstone].slice(-MAX_TOMBSTONES) }
}

/** Ends the replica, if any. The process can no longer start the replica that the group has named. */
export function asDeleted(record: GroupRecord, tombstone: Tombstone, process: NodeId): GroupRecord {
  const generation = Math.max(record.generation, generationAmong(tombstone.replicas, process))
  return { ...withTombstone(asRemoved(record), tombstone), generation, rebuild: undefined }
}

export function asRemoved(record: GroupRecord, left: View | undefined = record.left): GoneRecord {
  const { generation, deleted, rebuild } = record
  return { generation, state: 'gone', left, deleted, rebuild }
}

/**
 * Returns the record of a new replica, which inherits the deletions that its sources know. Otherwise, it
 * could add a process that has missed one of them, without being able to tell it that its old replica is
 * obsolete.
 */
export function asCreated(
  { left, deleted, rebuild }: GroupRecord,
  fields: NewRecord,
  sources: Iterable<GroupRecord | null>,
): GroupRecord {
  const hasReturned = left && fields.identity && isSameGroup(fields.identity, left)
  let record: GroupRecord = { ...fields, left: hasReturned ? undefined : left, deleted, rebuild }
  for (const tombstone of [...sources].flatMap((source) => source?.deleted ?? []))
    if (!isDeletedIn(record, tombstone)) record = withTombstone(record, tombstone)
  return record
}
