/**
 * Continuous backup state stored in the cluster. Written by backup agents, and read by members and
 * `coracle status`.
 */

export const BACKUP_KEYS = {
  prefix: '.coracle/backup/',
  status: '.coracle/backup/status',
  /**
   * Prefix for keys that mark an in-place restore as in progress. For example,
   * `.coracle/backup/put-back/shop/` means that the database `shop/` may be locked by a restore.
   */
  putBack: '.coracle/backup/put-back/',
  /** The name of the leader election among backup agents, relative to `prefix`. */
  election: 'runners',
} as const

/** The JSON value stored under the status key. */
export interface BackupStatus {
  /**
   * A random id that links the cluster to its backup archive. Clusters restored from the archive
   * inherit the id. Null before the first backup.
   */
  readonly lineage: string | null
  /**
   * The id of the current backup timeline (a branch of history, as in PostgreSQL). Null after a
   * restore, until a backup agent starts a new timeline.
   */
  readonly timeline: string | null
  /** The timeline and revision from which this timeline branched. */
  readonly parent: { readonly timeline: string; readonly revision: number } | null
  /**
   * The directory or S3 URL of the backup archive. Null after a restore, until a backup agent
   * starts.
   */
  readonly to: string | null
  /** The latest revision that can be restored, or 0 if there is no backup. */
  readonly revision: number
  /**
   * Every revision up to this one can be restored, or is an update of this status. Undefined if the
   * agent's release is older than 0.6.
   */
  readonly coveredRevision?: number | undefined
  /** The revision of the latest full backup, or 0 if there is no full backup. */
  readonly fullRevision: number
  /** All writes before this time are archived. Unix time in milliseconds. */
  readonly time: number
  /**
   * When the backup agent last found revisions missing from the backup, in Unix milliseconds. The
   * value is 0 if that has never happened.
   */
  readonly gapTime: number
  /** The backup agent's current error, if any. */
  readonly problem: string | null
  /**
   * The active backup agent's fencing token, set only while that agent is failing. A healthy
   * standby agent uses this field to decide whether to take over.
   */
  readonly failingAgent?: number | undefined
  /**
   * Non-fatal problems, such as a failure to delete expired backups. The latest state can still be
   * restored.
   */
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
 * Returns how far the backup lags behind the cluster, in milliseconds.
 *
 * The status timestamp does not advance while the cluster is idle. The lag is therefore reported as
 * 0 if the status update is the cluster's last write, and covers all revisions before its own
 * `modRevision`.
 *
 * If the backup agent stops, its election key is deleted. That deletion counts as a write, so the
 * reported lag then grows even in an idle cluster.
 */
export function measureBackupAge(
  { revision, coveredRevision = Infinity, time, problem }: BackupStatus,
  {
    isLastWrite,
    modRevision = 0,
    now,
  }: { readonly isLastWrite: boolean; readonly modRevision?: number; readonly now: number },
): number {
  const hasBacklog = !isLastWrite || coveredRevision < modRevision - 1
  // A result of 0 means that the backup is up to date. Otherwise return at least 1, because clock
  // skew could make the difference zero or negative.
  return !hasBacklog && revision > 0 && problem === null ? 0 : Math.max(1, now - time)
}
