/** How far the continuous backup of a cluster is, according to its runners. */
import { type CallOptions, ClientError, type EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, measureBackupAge, parseBackupStatus } from '@coracle/etcd-protocol'

export interface BackupFacts {
  /** Null in a cluster that was restored, until a runner has begun. */
  readonly to: string | null
  /** The last revision that can be restored; 0 if none. */
  readonly revision: number
  readonly ageMs: number
  /** The one that works, and those that wait. */
  readonly runners: number
  readonly problem: string | null
  /** For how long the last gap has been over; null if there was none. */
  readonly gapAgeMs: number | null
}

const TIMEOUT_MS = 2_000

/** Null if there is no backup, the user may not read of it, or the member does not answer. Needs no quorum. */
export async function fetchBackup(
  etcd: EtcdClient,
  options: CallOptions = {},
): Promise<BackupFacts | null> {
  const found = await etcd
    .range(
      { prefix: BACKUP_KEYS.prefix },
      { ...options, serializable: true, timeoutMs: TIMEOUT_MS },
    )
    .catch((error: unknown) => {
      if (error instanceof ClientError) return null
      throw error
    })
  const pair = found?.pairs.find(({ keyText }) => keyText === BACKUP_KEYS.status)
  const status = pair && parseBackupStatus(pair.text)
  if (!found || !status) return null
  const now = Date.now()
  const { to, revision, problem, gapTime } = status
  return {
    to,
    revision,
    ageMs: measureBackupAge(status, { isLastWrite: pair.modRevision === found.revision, now }),
    runners: found.pairs.filter(({ lease }) => lease !== 0n).length,
    problem,
    gapAgeMs: gapTime === 0 ? null : now - gapTime,
  }
}
