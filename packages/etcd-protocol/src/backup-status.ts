/** What continuous backup keeps in the cluster. Runners write it; members and `coracle status` read it. */

/** @internal */
export const BACKUP_KEYS = {
  prefix: '.coracle/backup/',
  status: '.coracle/backup/status',
  /** With the prefix of a database after it: a put-back may have closed that. */
  putBack: '.coracle/backup/put-back/',
  /** The name of the election, after the prefix. */
  election: 'runners',
} as const

/**
 * The value of the status key, as JSON.
 *
 * @internal
 */
export interface BackupStatus {
  /** Random, and inherited by every cluster that is restored from this one. Null until an archive has taken it. */
  readonly lineage: string | null
  /** Null in a cluster that was restored from the archive, until a runner begins its timeline. */
  readonly timeline: string | null
  /** Where the timeline has branched off. */
  readonly parent: { readonly timeline: string; readonly revision: number } | null
  /** The address of the archive; null after a restore. */
  readonly to: string | null
  /** The last revision that can be restored, and that of the newest full backup; 0 if there is none. */
  readonly revision: number
  readonly fullRevision: number
  /** The archive has every write from before this time, in milliseconds since 1970. */
  readonly time: number
  /** When a full backup last had to bridge a gap in the history; 0 if never. */
  readonly gapTime: number
  /** What the runner currently fails at. */
  readonly problem: string | null
  /** The election token of the active agent, while `problem` is one that a standby might not have. */
  readonly failingAgent?: number | undefined
  /** Problems that do not affect a restore of the latest state, such as failed deletions. */
  readonly warnings?: readonly string[] | undefined
  /** The size of the newest full backup, by which the next agent detects truncation. */
  readonly fullBytes?: number | undefined
}

/**
 * Null for anything else, since any client may write to the key.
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
 * For how long writes may have gone without a backup, in milliseconds. A runner leaves an idle cluster alone,
 * so the age is 0 while its status is the last write. A runner that ends makes one more: its key is deleted.
 *
 * @internal
 */
export function measureBackupAge(
  { revision, time, problem }: BackupStatus,
  { isLastWrite, now }: { readonly isLastWrite: boolean; readonly now: number },
): number {
  // Only a healthy backup has the age 0, even if the agent's clock is ahead.
  return isLastWrite && revision > 0 && problem === null ? 0 : Math.max(1, now - time)
}
