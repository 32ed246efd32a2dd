/**
 * The replicated state of a migration into this cluster. It has the form of attributes of members
 * that do not exist, so snapshots keep the format that earlier releases read.
 */
import { type ClusterState, forgetMembers, publishMember } from '../cluster/cluster-state.ts'
import type { Lease, MemberAttributes } from '../commands/types.ts'

/**
 * - `none`: an ordinary cluster.
 * - `copied`: a copy of a running cluster that can still follow it. Its first write makes it `none`.
 * - `following`: only revisions of the source change the keys.
 * - `switched`: clients write here, and the source may still renew leases.
 * - `finished`: the source is stopped.
 *
 * @internal
 */
export type MigrationPhase = 'none' | 'copied' | 'following' | 'switched' | 'finished'

/**
 * Where a migration into this cluster stands.
 *
 * @internal
 */
export interface Migration {
  readonly phase: MigrationPhase
  /** The number of transitions. Each names the epoch it expects, so a delayed one has no effect. */
  readonly epoch: number
  /** The revision at the last transition. */
  readonly revision: number
  /** The cluster id of the source in hexadecimal; empty if it is not known yet. */
  readonly source: string
  /** The client URLs of the source's members. */
  readonly sourceUrls: readonly string[]
  /** Leases up to this {@link Lease.renewal} are copies that no client has renewed here. */
  readonly copiedRenewal: number
}

/**
 * The ids of the attributes that hold a migration. Ids of members consist of hexadecimal digits.
 *
 * @internal
 */
export const MIGRATION_RECORDS = {
  /** Present while the cluster follows. Earlier releases know only this one. */
  following: 'following',
  state: 'migration',
  /** The received parts of a command that exceeds one log entry. */
  parts: 'migration parts',
} as const

export const NO_MIGRATION: Migration = {
  phase: 'none',
  epoch: 0,
  revision: 0,
  source: '',
  sourceUrls: [],
  copiedRenewal: 0,
}

/**
 * The migration as of the last command that this state machine has applied.
 *
 * @internal
 */
export function migrationOf(state: {
  readonly revision: number
  member(id: string): MemberAttributes | null
}): Migration {
  const record = state.member(MIGRATION_RECORDS.state)
  const migration = record === null ? NO_MIGRATION : decode(record)
  if (state.member(MIGRATION_RECORDS.following) !== null)
    return { ...migration, phase: 'following' }
  const isWritten = migration.phase === 'copied' && state.revision > migration.revision
  return isWritten ? NO_MIGRATION : migration
}

/**
 * Whether a lease must not expire, because its holder may be renewing it at the source.
 *
 * @internal
 */
export function isLeaseHeld({ phase, copiedRenewal }: Migration, { renewal }: Lease): boolean {
  if (phase === 'following') return true
  return (phase === 'copied' || phase === 'switched') && renewal <= copiedRenewal
}

/** Replaces all records of a migration. */
export function withMigration(cluster: ClusterState, migration: Migration): ClusterState {
  const others = forgetMembers(cluster, { ids: Object.values(MIGRATION_RECORDS) })
  const recorded = publishMember(others, encode(migration))
  if (migration.phase !== 'following') return recorded
  return publishMember(recorded, { id: MIGRATION_RECORDS.following, name: '', clientUrls: [] })
}

function encode(migration: Migration): MemberAttributes {
  const { phase, epoch, revision, copiedRenewal, source, sourceUrls } = migration
  const fields = [epoch, revision, copiedRenewal, source, ...sourceUrls].map(String)
  return { id: MIGRATION_RECORDS.state, name: phase, clientUrls: fields }
}

function decode({ name, clientUrls: fields }: MemberAttributes): Migration {
  const [epoch, revision, copiedRenewal, source = '', ...sourceUrls] = fields
  return {
    phase: name as MigrationPhase,
    epoch: Number(epoch),
    revision: Number(revision),
    copiedRenewal: Number(copiedRenewal),
    source,
    sourceUrls,
  }
}
