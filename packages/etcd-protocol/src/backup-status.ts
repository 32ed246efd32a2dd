/** What continuous backup keeps in the cluster. Runners write it; members and `coracle status` read it. */

/** @internal */
export const BACKUP_KEYS = {
  prefix: '.coracle/backup/',
  status: '.coracle/backup/status',
  /** The name of the election. Each runner has a key under this name and a slash. */
  runners: '.coracle/backup/runners',
} as const

/**
 * The value of the status key, as JSON.
 *
 * @internal
 */
export interface BackupStatus {
  /** Random, and inherited by every cluster that is restored from this one. */
  readonly lineage: string
  /** Null in a cluster that was restored from the archive, until a runner begins its timeline. */
  readonly timeline: string | null
  /** Where the timeline has branched off. */
  readonly parent: { readonly timeline: string; readonly revision: number } | null
  /** The address of the archive. */
  readonly to: string
  /** The last revision that can be restored, and that of the newest full backup; 0 before the first. */
  readonly revision: number
  readonly fullRevision: number
  /** The archive has every write from before this time, in milliseconds since 1970. */
  readonly time: number
  /** What the runner currently fails at. */
  readonly problem: string | null
}

/**
 * Null for anything else, since any client may write to the key.
 *
 * @internal
 */
export function parseBackupStatus(text: string): BackupStatus | null {
  try {
    const status = JSON.parse(text) as BackupStatus
    const { lineage, to, revision, fullRevision, time } = status
    const hasTexts = typeof lineage === 'string' && typeof to === 'string'
    return hasTexts && [revision, fullRevision, time].every(Number.isSafeInteger) ? status : null
  } catch {
    return null
  }
}

/**
 * Returns the function that gives the age of the backup in seconds: 0 while the write of the status is the
 * last one in the cluster. An idle cluster keeps an old status, so after the next write the age counts from the
 * last call that found nothing to save.
 *
 * @internal
 */
export function backupAgeMeter(
  now: () => number,
): (status: BackupStatus, isLastWrite: boolean) => number {
  let wasCurrentAt = 0
  return ({ revision, time, problem }, isLastWrite) => {
    const at = now()
    if (isLastWrite && revision > 0 && problem === null) wasCurrentAt = at
    return Math.max(0, at - Math.max(time, wasCurrentAt)) / 1_000
  }
}
