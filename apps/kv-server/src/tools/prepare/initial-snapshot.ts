/**
 * Starts a new cluster from a snapshot. The first initial member restores it as a single-member
 * cluster. The others wait for that member, because `--auto-join` bootstraps only with all initial
 * members, and then join it.
 */
import { createHash } from 'node:crypto'
import { createReadStream, statSync } from 'node:fs'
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
import { isFromOtherFile, isRestoredOrigin } from '../../member/peers/origin.ts'
import { httpPeerClient } from '../../member/peers/peer-client.ts'
import { PATIENT, PeerViews } from '../../member/peers/peer-views.ts'
import { isEstablished } from '../../member/peers/protocol.ts'
import { hasData } from '../../member/start/has-data.ts'
import { openSecurity } from '../../member/tls/security.ts'
import { MissingHashError } from '../snapshot/file.ts'
import { restoreSnapshot } from '../snapshot/restore.ts'

const RETRY_MS = 1_000
const ATTEMPTS_PER_WARNING = 30

interface Options {
  readonly snapshot: string
  readonly bumpRevision: number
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
    fileDigest: await hashFile(snapshot),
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

/** Returns where the member's data came from, or null if it has none. */
async function findData(
  config: ServerConfig,
  log: Log,
): Promise<Pick<ServerConfig, 'origin'> | null> {
  if (!isInitialized(config.dataDir)) return null
  const identity = await claimDirectory(config, log)
  if (identity !== null) return (await hasData(withIdentity(config, identity))) ? identity : null
  const restored = readRestored(config.dataDir)
  return restored?.isWhole === true ? restored : null
}

async function findReasonToSkip(
  config: ServerConfig,
  snapshot: string,
  log: Log,
): Promise<string | null> {
  const { dataDir, initialMembers, member, peerTls } = config
  if (!config.isNewCluster) return '--initial-cluster-state is existing'
  const data = await findData(config, log)
  if (data !== null) {
    if (await mayBeFrom(data.origin, snapshot)) return 'this member already has data'
    throw new OperatorError(
      `${dataDir} belongs to a cluster that did not start from the snapshot that is now at ${snapshot}. Nothing was changed. ` +
        'To start from this snapshot, delete the data of all members (in Kubernetes, their volume claims). ' +
        'To keep the data, set --initial-cluster-state=existing (in the Helm chart, initialClusterState)',
    )
  }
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

/**
 * Whether a cluster may have started from this file. Compares the contents, because a rehearsal and
 * the real migration often use the same path. The file may be deleted once it is restored.
 */
async function mayBeFrom(origin: string | undefined, snapshot: string): Promise<boolean> {
  if (!isRestoredOrigin(origin)) return false
  const digest = await hashFile(snapshot)
  return digest === undefined || !isFromOtherFile(origin, digest)
}

async function hashFile(path: string): Promise<string | undefined> {
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return undefined
  const hash = createHash('sha256')
  await pipeline(createReadStream(path), hash)
  return hash.digest('hex')
}
