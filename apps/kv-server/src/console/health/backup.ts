/** Continuous backup status, as reported by the backup agents. */
import { type CallOptions, ClientError, type EtcdClient, type Pair } from '@coracle/etcd-client'
import {
  BACKUP_KEYS,
  CLOSED_CATALOG,
  measureBackupAge,
  parseBackupStatus,
  TablesLayout,
} from '@coracle/etcd-protocol/internal'

export interface BackupFacts {
  /** The backup archive location. Null in a restored cluster until a backup agent starts. */
  readonly to: string | null
  readonly timeline?: string | null
  /** The last revision that can be restored; 0 if none. */
  readonly revision: number
  readonly ageMs: number
  /** The number of backup agents, active and standby. */
  readonly runners: number
  readonly problem: string | null
  /** Non-fatal backup problems. The latest revision can still be restored despite them. */
  readonly warnings?: readonly string[]
  /**
   * The age of the most recent gap (a range of revisions missing from the backup), or null if there
   * is no gap.
   */
  readonly gapAgeMs: number | null
  /** The key prefixes of `@coracle/tables` databases that are offline for an in-place restore. */
  readonly closed: readonly string[]
}

const AGENTS = `${BACKUP_KEYS.prefix}${BACKUP_KEYS.election}/`
const TIMEOUT_MS = 2_000

/**
 * Reads the backup status without a quorum. Returns null if there is no backup, permission is
 * denied or the member does not respond.
 */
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
  const { to, timeline, revision, problem, warnings = [], gapTime } = status
  return {
    to,
    timeline,
    revision,
    ageMs: measureBackupAge(status, {
      isLastWrite: pair.modRevision === found.revision,
      modRevision: pair.modRevision,
      now,
    }),
    runners: found.pairs.filter(({ keyText }) => keyText.startsWith(AGENTS)).length,
    problem,
    warnings,
    gapAgeMs: gapTime === 0 ? null : now - gapTime,
    closed: await findClosed(etcd, found.pairs, options),
  }
}

/**
 * Finds the databases that are offline for an in-place restore. A restore's marker key may be
 * stale, so each marker is verified against the database catalog.
 */
async function findClosed(
  etcd: EtcdClient,
  pairs: readonly Pair[],
  options: CallOptions,
): Promise<string[]> {
  const databases = pairs
    .filter(({ keyText }) => keyText.startsWith(BACKUP_KEYS.putBack))
    .map(({ keyText }) => keyText.slice(BACKUP_KEYS.putBack.length))
  const local = { ...options, serializable: true, timeoutMs: TIMEOUT_MS }
  const catalogs = await Promise.allSettled(
    databases.map((database) => etcd.get(new TablesLayout(database).catalog, local)),
  )
  return databases.filter((_, at) => {
    const catalog = catalogs[at]
    return catalog?.status !== 'fulfilled' || catalog.value?.text === CLOSED_CATALOG
  })
}
