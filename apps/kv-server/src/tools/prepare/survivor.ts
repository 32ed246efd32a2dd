/**
 * Keeps old members stopped after a recovery or restore. Their data is kept until the operator has
 * checked the new cluster, and together they could elect a leader of the old cluster.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { explain } from '../../base/log/explain.ts'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../../member/config/config.ts'
import { claimDirectory, FencedError, recordFence } from '../../member/data-dir/identity.ts'
import { httpPeerClient } from '../../member/peers/peer-client.ts'
import { PATIENT } from '../../member/peers/peer-views.ts'
import { type ClusterView, isEstablished } from '../../member/peers/protocol.ts'
import { openSecurity } from '../../member/tls/security.ts'
import { rejectUnstartedRestore } from './fence.ts'

const RETRY_MS = 1_000
const ATTEMPTS_PER_WARNING = 30

/**
 * Rejects unless this member is the survivor, is new, or belongs to the survivor's cluster. An old
 * member is also fenced, so that it stays stopped if the check is removed too early.
 */
export async function checkSurvivor(config: ServerConfig, name: string, log: Log): Promise<void> {
  if (name === config.name) return
  const survivor = config.initialMembers.find((each) => each.name === name)
  if (survivor === undefined)
    throw new OperatorError(`--survivor=${name} is not in --initial-cluster`)
  const identity = await claimDirectory(config, log)
  if (identity === null) return rejectUnstartedRestore(config.dataDir)
  const { clusterId, origin, members, removed } = await awaitView(survivor.peerUrls, config, log)
  const isSameCluster = clusterId === identity.clusterId && origin === identity.origin
  if (isSameCluster && members.some(({ id }) => id === identity.memberId)) return
  // An unlisted member may have joined an earlier survivor. It may also be new to a survivor that is
  // lagging, unless that survivor is the only voter.
  const mayLag = members.filter(({ isLearner }) => !isLearner).length > 1
  if (isSameCluster && mayLag && !removed.includes(identity.memberId))
    throw new OperatorError(
      `${name} does not list this member. Retry; if that persists, check the data of ${name}, and then delete this member's data`,
    )
  await recordFence(config.dataDir, true)
  throw new FencedError(config.dataDir)
}

async function awaitView(
  peerUrls: readonly string[],
  { peerTls }: ServerConfig,
  log: Log,
): Promise<ClusterView> {
  using security = await openSecurity({ clientTls: null, peerTls }, log)
  const client = httpPeerClient(() => security.peerRequestTls())
  for (let attempt = 0; ; attempt++) {
    let reason = 'it has no data'
    try {
      const view = await client.fetchView(peerUrls, PATIENT)
      if (isEstablished(view)) return view
    } catch (error) {
      reason = explain(error)
    }
    if (attempt % ATTEMPTS_PER_WARNING === 0) log.warn({ reason }, 'waiting for the survivor')
    await sleep(RETRY_MS)
  }
}
