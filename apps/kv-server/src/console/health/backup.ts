/** How far the continuous backup of a cluster is, according to its runners. */
import { type CallOptions, ClientError, type EtcdClient, type Pair } from '@coracle/etcd-client'
import {
  BACKUP_KEYS,
  CLOSED_CATALOG,
  measureBackupAge,
  parseBackupStatus,
  TablesLayout,
} from '@coracle/etcd-protocol'

export interface BackupFacts {
  /** Null in a cluster that was restored, until a runner has begun. */
  readonly to: string | null
  readonly timeline?: string | null
  /** The last revision that can be restored; 0 if none. */
  readonly revision: number
  readonly ageMs: number
  /** The one that works, and those that wait. */
  readonly runners: number
  readonly problem: string | null
  /** Problems that do not affect a restore of the latest state. */
  readonly warnings?: readonly string[]
  /** For how long the last gap has been over; null if there was none. */
  readonly gapAgeMs: number | null
  /** The prefixes of the databases of `@coracle/tables` that a put-back has closed. */
  readonly closed: readonly string[]
}

const AGENTS = `${BACKUP_KEYS.prefix}${BACKUP_KEYS.election}/`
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
  const { to, timeline, revision, problem, warnings = [], gapTime } = status
  return {
    to,
    timeline,
    revision,
    ageMs: measureBackupAge(status, { isLastWrite: pair.modRevision === found.revision, now }),
    runners: found.pairs.filter(({ keyText }) => keyText.startsWith(AGENTS)).length,
    problem,
    warnings,
    gapAgeMs: gapTime === 0 ? null : now - gapTime,
    closed: await findClosed(etcd, found.pairs, options),
  }
}

/** The key of a put-back may outlast it, so the catalog decides. */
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
