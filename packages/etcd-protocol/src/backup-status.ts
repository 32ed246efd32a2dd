/**
 * Continuous backup state stored in the cluster. Written by backup agents, and read by members and
 * `coracle status`.
 */

/** @internal */
export const BACKUP_KEYS = {
  prefix: '.coracle/backup/',
  status: '.coracle/backup/status',
  /**
   * Prefix for the marker keys of an in-place restore. A marker means that the restore may have
   * taken a database offline. The key ends with that database's prefix.
   */
  putBack: '.coracle/backup/put-back/',
  /** The name of the leader election among backup agents, relative to `prefix`. */
  election: 'runners',
} as const

/**
 * The JSON value stored under the status key.
 *
 * @internal
 */
export interface BackupStatus {
  /**
   * A random id shared by this cluster and all clusters restored from its backups. Null until the
   * id is recorded in a backup archive.
   */
  readonly lineage: string | null
  /**
   * The id of the current backup timeline (a branch of history, as in PostgreSQL). Null after a
   * restore, until a backup agent starts a new timeline.
   */
  readonly timeline: string | null
  /** The timeline and revision from which this timeline branched. */
  readonly parent: { readonly timeline: string; readonly revision: number } | null
  /** The archive location, or null after a restore. */
  readonly to: string | null
  /** The latest revision that can be restored, or 0 if there is no backup. */
  readonly revision: number
  /** The revision of the latest full backup, or 0 if there is no full backup. */
  readonly fullRevision: number
  /** All writes before this time are archived. Unix time in milliseconds. */
  readonly time: number
  /**
   * The last time that a gap in the revision history forced a full backup, or 0 if there has been
   * no gap.
   */
  readonly gapTime: number
  /** The backup agent's current error, if any. */
  readonly problem: string | null
  /**
   * The election token of the active backup agent. Set only if the agent has an error that failover
   * to a standby agent might resolve.
   */
  readonly failingAgent?: number | undefined
  /** Problems, such as failed deletions, that do not prevent restoring the latest state. */
  readonly warnings?: readonly string[] | undefined
  /**
   * The size of the latest full backup. After a failover, the new backup agent uses the size to
   * detect a truncated backup.
   */
  readonly fullBytes?: number | undefined
}

/**
 * Parses the stored backup status, or returns null if the value is malformed. The value needs
 * validation because any client can write to the status key.
 *
 * @internal
 */
export function parseBackupStatus(text: string): BackupStatus | null {
  try {
    const status = JSON.parse(text) as BackupStatus
    const { lineage, timeline, problem, to, revision, fullRevision, time, gapTime } = status
    const isText = (each: unknown): boolean => each === null || typeof each === 'string'
    const hasTexts = [lineage, timeline, problem, to].every(isText)
    const hasNumbers = [revision, fullRevision, time, gapTime].every(Number.isSafeInteger)
    const hasWarnings = (status.warnings ?? []).every((each) => typeof each === 'string')
    return hasTexts && hasNumbers && hasWarnings ? status : null
  } catch {
    return null
  }
}

/**
 * Returns the backup lag in milliseconds.
 *
 * Backup agents do not update the status key in an idle cluster, so the lag is 0 if the status
 * update is the cluster's most recent write. A stopped agent is still detected: deleting the
 * agent's election key is a newer write, so the lag starts to grow.
 *
 * @internal
 */
export function measureBackupAge(
  { revision, time, problem }: BackupStatus,
  { isLastWrite, now }: { readonly isLastWrite: boolean; readonly now: number },
): number {
  // Return 0 only if the backup is up to date. In all other cases return at least 1, even if the
  // backup agent's clock is ahead of the local clock.
  return isLastWrite && revision > 0 && problem === null ? 0 : Math.max(1, now - time)
}
