/**
 * Starts a new cluster from a snapshot. The first initial member restores it as a single-member
 * cluster. The others wait for that member, because `--auto-join` bootstraps only with all initial
 * members, and then join it.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { systemEnvironment } from '@coracle/raft-core'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../../member/config/config.ts'
import { durableDirectory } from '../../member/data-dir/durable.ts'
import { localFiles } from '../../member/data-dir/files.ts'
import { isInitialized } from '../../member/data-dir/identity.ts'
import { readRestored } from '../../member/data-dir/restored.ts'
import { httpPeerClient } from '../../member/peers/peer-client.ts'
import { PATIENT, PeerViews } from '../../member/peers/peer-views.ts'
import { isEstablished } from '../../member/peers/protocol.ts'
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
  const reason = await findReasonToSkip(config, log)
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

async function findReasonToSkip(config: ServerConfig, log: Log): Promise<string | null> {
  const { dataDir, initialMembers, member, peerTls } = config
  const isInterrupted = readRestored(dataDir)?.isWhole === false
  if (isInitialized(dataDir) && !isInterrupted) return 'this member already has data'
  if (!config.isNewCluster) return '--initial-cluster-state is existing'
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
    if (unreachable.length === 0) return null
    if (attempt % ATTEMPTS_PER_WARNING === 0)
      log.warn({ unreachable }, 'waiting for all initial members before restoring the snapshot')
    await sleep(RETRY_MS)
  }
}
