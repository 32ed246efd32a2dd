/**
 * The replicated state of a migration into this cluster. It is stored as dummy cluster members with
 * reserved ids, so that older releases can still read snapshots.
 */
import { type ClusterState, forgetMembers, publishMember } from '../cluster/cluster-state.ts'
import type { Lease, MemberAttributes } from '../commands/types.ts'

/**
 * The phase of a migration into this cluster:
 * - `none`: no migration.
 * - `copied`: restored from a running cluster and able to replicate from it. The first write resets
 *   the phase to `none`.
 * - `following`: keys are modified only by replication from the source.
 * - `switched`: clients write to this cluster, but may still renew leases on the source.
 * - `finished`: the source is stopped.
 *
 * @internal
 */
export type MigrationPhase = 'none' | 'copied' | 'following' | 'switched' | 'finished'

/**
 * The status of a migration into this cluster.
 *
 * @internal
 */
export interface Migration {
  readonly phase: MigrationPhase
  /** Fencing token, incremented on each phase transition so that stale transitions are ignored. */
  readonly epoch: number
  /** The store revision at the last phase transition. */
  readonly revision: number
  /** The source cluster's id in hexadecimal, or empty if not yet known. */
  readonly source: string
  /** The client URLs of the source's members. */
  readonly sourceUrls: readonly string[]
  /**
   * The lease renewal counter at the last phase transition. Leases with a {@link Lease.renewal} up
   * to this value were copied from the source cluster and have not been renewed since.
   */
  readonly copiedRenewal: number
}

/**
 * Reserved member ids under which the migration state is stored. They cannot collide with real
 * member ids, which are hexadecimal.
 *
 * @internal
 */
export const MIGRATION_RECORDS = {
  /**
   * This record exists while the cluster is replicating from the source. Older releases understand
   * only this record.
   */
  following: 'following',
  state: 'migration',
  /** Buffered chunks of a command that spans multiple Raft log entries. */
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
 * Returns the migration status as of the last applied command.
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
 * Whether a lease is exempt from expiry because its owner may be renewing it on the source cluster.
 *
 * @internal
 */
export function isLeaseHeld({ phase, copiedRenewal }: Migration, { renewal }: Lease): boolean {
  if (phase === 'following') return true
  return (phase === 'copied' || phase === 'switched') && renewal <= copiedRenewal
}

/** Returns the cluster state with its migration records replaced. */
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
