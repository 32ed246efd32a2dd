/** The replicated state of a migration into this cluster. */
import { readRecord } from '../cluster/record-codec.ts'
import { type ClusterRecords, type Migration, PRESENT } from '../cluster/records.ts'
import type { Lease, MemberAttributes } from '../commands/types.ts'

export const NO_MIGRATION: Migration = {
  phase: 'none',
  epoch: 0,
  revision: 0,
  source: '',
  sourceUrls: [],
  copiedRenewal: 0,
}

/** Returns the migration status as of the last applied command. */
export function migrationOf(state: {
  readonly revision: number
  member(id: string): MemberAttributes | null
}): Migration {
  const records = {
    migration: readRecord(state, 'migration'),
    following: readRecord(state, 'following'),
  }
  return migrationAt(records, state.revision)
}

/** Returns the migration status of a store that is at `revision`. */
export function migrationAt(
  records: Pick<ClusterRecords, 'migration' | 'following'>,
  revision: number,
): Migration {
  const migration = records.migration ?? NO_MIGRATION
  if (records.following !== null) return { ...migration, phase: 'following' }
  const isWritten = migration.phase === 'copied' && revision > migration.revision
  return isWritten ? NO_MIGRATION : migration
}

/**
 * Whether the cluster is replicating from a migration source, and therefore rejects client writes.
 */
export function isFollowing(state: { member(id: string): MemberAttributes | null }): boolean {
  return readRecord(state, 'following') !== null
}

/**
 * Whether a lease is exempt from expiry because its owner may be renewing it on the source cluster.
 */
export function isLeaseHeld({ phase, copiedRenewal }: Migration, { renewal }: Lease): boolean {
  if (phase === 'following') return true
  return (phase === 'copied' || phase === 'switched') && renewal <= copiedRenewal
}

/** Returns the records that a phase transition replaces. */
export function migrationRecords(migration: Migration): Partial<ClusterRecords> {
  const following = migration.phase === 'following' ? PRESENT : null
  return { migration, following, migrationParts: null }
}
