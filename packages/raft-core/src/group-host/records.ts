/** What a process stores about a group name, as JSON. The record outlives the name's replicas. */
import type { CatalogEntry } from '../contracts/group-catalog.ts'
import type { NodeId, Peer, Term } from '../types.ts'
import type { Move } from './contract.ts'
import { isSameGroup } from './identity.ts'
import { generationAmong, type View } from './view.ts'

/** A deleted group. */
export interface Tombstone extends View {
  /** True until a majority of the voters is known to have stopped. */
  readonly isPending?: boolean | undefined
}

export interface GroupRecord {
  /** The generation of the latest replica, or -1 if there was none. No earlier one can return. */
  readonly generation: number
  /** `importing` while a backup is restored. The data of such a replica is incomplete. */
  readonly state: 'live' | 'importing' | 'gone'
  /** The group of a live replica. Unknown until a host has read the log of release 0.7. */
  readonly identity?: View | undefined
  /** The initial members, until the group has committed its first entry. */
  readonly founders?: readonly Peer[] | undefined
  /** The replica was added to its group in this term or earlier. */
  readonly joinedTerm?: Term | undefined
  /** True if the replica is an old copy, which has forgotten votes. It never runs again. */
  readonly isRolledBack?: boolean | undefined
  /** Set during a recovery. If the log has reached `term`, the replica gets this identity and move. */
  readonly recovery?:
    | { readonly id: string; readonly term: Term; readonly move?: Move | undefined }
    | undefined
  /** The move that gives a group its members back after a rollback. */
  readonly rebuild?: { readonly identity: string; readonly move: Move } | undefined
  /** True if the group was created without a host, so that its members may have no marks of each other. */
  readonly predatesHost?: boolean | undefined
  /** Set while the replica is unloaded, to the host's `unloadEpoch`. `identity` is then exact. */
  readonly unloadedIn?: number | undefined
  /** True if the unloaded replica needs a leader, to commit its log or to complete a membership change. */
  readonly needsLeader?: boolean | undefined
  /** The latest group from which a replica was removed, and which may still exist elsewhere. */
  readonly left?: View | undefined
  /** The latest groups of this name that were deleted. */
  readonly deleted: readonly Tombstone[]
}

export const NO_RECORD: GroupRecord = { generation: -1, state: 'gone', deleted: [] }
export const MAX_TOMBSTONES = 8

/** A group that was created or deleted without a host has no record, and generation 0. */
export function recordOf({ record, hasStorage }: CatalogEntry): GroupRecord {
  const parsed = JSON.parse(record ?? '{}') as Partial<GroupRecord> & {
    readonly isDeleting?: boolean
  }
  // The record of an unloaded replica is complete, and a host may have 100,000 of them.
  if (parsed.unloadedIn !== undefined && hasStorage && !parsed.isDeleting)
    return parsed as GroupRecord
  // Release 0.8 marks a pending deletion in the record, and not in its tombstone.
  const { isDeleting, ...stored } = parsed
  const defaults = { generation: 0, state: 'live', deleted: [] } as const
  const known: GroupRecord = { ...defaults, predatesHost: record === null, ...stored }
  const latest = isDeleting === true ? known.deleted.at(-1) : undefined
  const current = latest ? withTombstone(known, { ...latest, isPending: true }) : known
  return hasStorage ? current : { ...current, state: 'gone' }
}

/** Whether the host must work on this name although it has no data. */
export function hasPendingWork({ deleted, rebuild }: GroupRecord): boolean {
  return rebuild !== undefined || deleted.some(({ isPending }) => isPending)
}

export function isUnloaded({ state, unloadedIn }: GroupRecord, epoch: number | undefined): boolean {
  return state === 'live' && unloadedIn !== undefined && unloadedIn === epoch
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

export function asRemoved(record: GroupRecord, left: View | undefined = record.left): GroupRecord {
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
  fields: Omit<GroupRecord, 'deleted'>,
  sources: Iterable<GroupRecord | null>,
): GroupRecord {
  const hasReturned = left && fields.identity && isSameGroup(fields.identity, left)
  let record: GroupRecord = { ...fields, left: hasReturned ? undefined : left, deleted, rebuild }
  for (const tombstone of [...sources].flatMap((source) => source?.deleted ?? []))
    if (!isDeletedIn(record, tombstone)) record = withTombstone(record, tombstone)
  return record
}
