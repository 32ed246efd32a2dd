/**
 * Continuous backup state stored in the cluster. Written by backup agents, and read by members and
 * `coracle status`.
 */

/** @internal */
export const BACKUP_KEYS = {
  prefix: '.coracle/backup/',
  status: '.coracle/backup/status',
  /**
   * Prefix for keys that mark a database as possibly taken offline by an in-place restore. The rest
   * of each key is the database prefix.
   */
  putBack: '.coracle/backup/put-back/',
  /** The election name, relative to `prefix`. */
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
  /** The timeline id. Null after a restore, until a backup agent starts a new timeline. */
  readonly timeline: string | null
  /** The timeline and revision from which this timeline branched. */
  readonly parent: { readonly timeline: string; readonly revision: number } | null
  /** The archive location, or null after a restore. */
  readonly to: string | null
  /**
   * The latest restorable revision. `fullRevision` is the latest full backup's revision. Each is 0
   * if there is none.
   */
  readonly revision: number
  readonly fullRevision: number
  /** All writes before this time are archived. Unix time in milliseconds. */
  readonly time: number
  /**
   * When a full backup was last required because revisions were missing from the history. 0 if this
   * never happened.
   */
  readonly gapTime: number
  /** The backup agent's current error, if any. */
  readonly problem: string | null
  /**
   * The active agent's election token. Set if failing over to a standby might resolve `problem`.
   */
  readonly failingAgent?: number | undefined
  /** Problems that do not affect a restore of the latest state, such as failed deletions. */
  readonly warnings?: readonly string[] | undefined
  /** The size of the latest full backup. The next agent uses it to detect truncation. */
  readonly fullBytes?: number | undefined
}

/**
 * Parses the status value. Returns null if it is malformed, since any client can write to the key.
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
 * Returns the backup lag in milliseconds. Backup agents do not update the status while the cluster
 * is idle, so the lag is 0 if nothing was written after the status. When an agent stops, its
 * election key is deleted. That deletion counts as a write, so the lag starts to grow.
 *
 * @internal
 */
export function measureBackupAge(
  { revision, time, problem }: BackupStatus,
  { isLastWrite, now }: { readonly isLastWrite: boolean; readonly now: number },
): number {
  // A lag of 0 means that the backup is up to date. Otherwise return at least 1, even if the
  // agent's clock is ahead.
  return isLastWrite && revision > 0 && problem === null ? 0 : Math.max(1, now - time)
}
