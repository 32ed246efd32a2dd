/**
 * Starts a new cluster from a snapshot. The first initial member restores it as a single-member
 * cluster. The others wait for that member, because `--auto-join` bootstraps only with all initial
 * members, and then join it.
 */
import { createHash } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemEnvironment } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../../member/config/config.ts'
import { durableDirectory } from '../../member/data-dir/durable.ts'
import { localFiles } from '../../member/data-dir/files.ts'
import {
  claimDirectory,
  discardIdentity,
  isInitialized,
  withIdentity,
} from '../../member/data-dir/identity.ts'
import { readRestored } from '../../member/data-dir/restored.ts'
import { compareOriginFile, isRestoredOrigin, type OriginFile } from '../../member/peers/origin.ts'
import { httpPeerClient } from '../../member/peers/peer-client.ts'
import { PATIENT, PeerViews } from '../../member/peers/peer-views.ts'
import { isEstablished } from '../../member/peers/protocol.ts'
import { hasData } from '../../member/start/has-data.ts'
import { openSecurity } from '../../member/tls/security.ts'
import { MissingHashError } from '../snapshot/file.ts'
import { withSnapshot } from '../snapshot/open.ts'
import { restoreSnapshot } from '../snapshot/restore.ts'

const RETRY_MS = 1_000
const ATTEMPTS_PER_WARNING = 30

interface Options {
  readonly snapshot: string
  readonly bumpRevision: number | undefined
  readonly log: Log
}

export async function restoreIfNew(
  config: ServerConfig,
  { snapshot, bumpRevision, log }: Options,
): Promise<void> {
  const reason = await findReasonToSkip(config, snapshot, log)
  if (reason !== null) return log.info({ reason }, 'not restoring the snapshot')
  const { name, dataDir, storage, member, clusterToken, rootPassword } = config
  const beginning = {
    name,
    'initial-cluster': '',
    'initial-cluster-token': clusterToken,
    'initial-advertise-peer-urls': member.peerUrls.join(','),
  }
  const revision = await restoreSnapshot(snapshot, {
    dataDir,
    storage,
    beginning,
    bumpRevision,
    rootPassword,
    snapshotFile: await describeFile(snapshot),
    skipHashCheck: false,
    onCorruption: (damage) => log.warn(damage),
  }).catch((error: unknown) => {
    // The original message names a flag that this command lacks.
    if (!(error instanceof MissingHashError)) throw error
    throw new OperatorError(
      `${snapshot} has no checksum, so it may be incomplete; create it with \`etcdctl snapshot save\``,
    )
  })
  log.info({ snapshot, revision }, 'restored the snapshot')
}

/** Whether the member has data from the snapshot. Rejects if it has data from another source. */
async function hasSnapshotData(config: ServerConfig, snapshot: string, log: Log): Promise<boolean> {
  const { dataDir } = config
  if (!isInitialized(dataDir)) return false
  const identity = await claimDirectory(config, log)
  if (identity === null && readRestored(dataDir)?.isWhole !== true) return false
  const origin = (identity ?? readRestored(dataDir))?.origin
  // An ordinary restart must not open the Raft log here, because that can fail on a full disk.
  const file = isRestoredOrigin(origin) && compareOriginFile(origin, await describeFile(snapshot))
  if (file === 'same') return true
  if (file === 'overwritten' && (await mayBeOwnBackup(snapshot, dataDir))) {
    log.warn(
      { snapshot },
      'the snapshot has changed since it was restored; keeping the existing data',
    )
    return true
  }
  if (identity !== null && !(await hasData(withIdentity(config, identity)))) return false
  throw new OperatorError(
    `${dataDir} belongs to a cluster that did not start from the snapshot at ${snapshot}. Nothing was changed. Check the path. ` +
      'To keep the data, set --initial-cluster-state=existing (in the Helm chart, initialClusterState). ' +
      'To start from this snapshot, delete the data of all members (in Kubernetes, their volume claims)',
  )
}

/**
 * A snapshot does not name its cluster, so only one that etcd wrote is known to have another source,
 * as when a migration follows its rehearsal. An unreadable file may be a backup in progress.
 */
function mayBeOwnBackup(snapshot: string, temporaryDir: string): Promise<boolean> {
  return withSnapshot(snapshot, async (file) => (await file.contents()).isFromEtcd !== true, {
    temporaryDir,
  }).catch(() => true)
}

async function findReasonToSkip(
  config: ServerConfig,
  snapshot: string,
  log: Log,
): Promise<string | null> {
  const { dataDir, initialMembers, member, peerTls } = config
  if (!config.isNewCluster) return '--initial-cluster-state is existing'
  if (await hasSnapshotData(config, snapshot, log)) return 'this member already has data'
  if (initialMembers[0]?.id !== member.id) return 'only the first initial member restores it'
  using security = await openSecurity({ clientTls: null, peerTls }, log)
  await durableDirectory(dataDir)
  const views = new PeerViews(config, {
    environment: systemEnvironment(),
    peerClient: httpPeerClient(() => security.peerRequestTls()),
    files: localFiles,
    log,
  })
  for (let attempt = 0; ; attempt++) {
    await views.refresh(PATIENT)
    if (views.latest.some(({ view }) => isEstablished(view))) return 'the cluster already exists'
    // An unresponsive member might hold the data of an existing cluster.
    const unreachable = views.failures
    if (unreachable.length === 0) break
    if (attempt % ATTEMPTS_PER_WARNING === 0)
      log.warn({ unreachable }, 'waiting for all initial members before restoring the snapshot')
    await sleep(RETRY_MS)
  }
  // An earlier installation may have started this member, which then only waited for its peers.
  if ((await claimDirectory(config, log)) !== null) await discardIdentity(config, localFiles)
  return null
}

async function describeFile(snapshot: string): Promise<OriginFile> {
  const path = resolve(snapshot)
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return { path, digest: null }
  const hash = createHash('sha256')
  await pipeline(createReadStream(path), hash)
  return { path, digest: hash.digest('hex') }
}
