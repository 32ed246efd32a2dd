/**
 * Implements `--auto-join`, which lets a member with an empty data directory add itself to an
 * existing cluster. The member removes any old member with the same peer URLs, and then adds itself
 * as a learner that is promoted automatically. Both requests go to the leader's peer port.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { memberIdOf, nodeIdOf } from '@coracle/etcd-api'
import { codecsOf, fromBigInt, type Init, type RequestOf, toUnsigned } from '@coracle/etcd-protocol'
import { memberNotFound, notLeader } from '@coracle/etcd-protocol/errors'
import type { Methods } from '@coracle/etcd-protocol/wire'
import { explain } from '../../base/log/explain.ts'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import { joinPeerUrls } from './addresses.ts'
import {
  fetchPeerViews,
  fetchView,
  hasStarted,
  isEstablished,
  JoinError,
} from './bootstrap-rules.ts'
import { haveSameUrls, toJoinedConfig } from './joining.ts'
import { type PeerRequestOptions, forwardCall } from './peer-client.ts'
import { type ClusterView, hashClusterToken } from './protocol.ts'

const RETRY_MS = 1_000
const REQUEST_TIMEOUT_MS = 10_000

export interface JoinOptions {
  /**
   * Returns the current TLS options. Called before each attempt, because certificates may be
   * renewed between retries.
   */
  readonly tls: () => PeerRequestOptions['tls']
  readonly log: Log
  readonly signal: AbortSignal
}

/**
 * Adds this member to the existing cluster, retrying until it succeeds. Returns `config` unchanged
 * if the member should try to bootstrap a new cluster instead.
 */
export async function autoJoin(config: ServerConfig, options: JoinOptions): Promise<ServerConfig> {
  const { tls, log, signal } = options
  let mayBootstrap = config.isNewCluster
  let reported = ''
  for (;;) {
    signal.throwIfAborted()
    const views = (await fetchPeerViews(config, tls())).filter(isEstablished)
    mayBootstrap &&= views.length === 0
    if (mayBootstrap) return config
    try {
      return await register(config, views, options)
    } catch (error) {
      if (error instanceof JoinError) throw error
      const reason = explain(error)
      if (reason !== reported) log.warn({ reason }, 'cannot join the cluster yet; retrying')
      reported = reason
    }
    await sleep(RETRY_MS)
  }
}

/**
 * Adds this member to the cluster. Safe to retry, because any learner left by an earlier attempt is
 * replaced.
 */
async function register(
  config: ServerConfig,
  views: readonly ClusterView[],
  { tls: currentTls, log }: JoinOptions,
): Promise<ServerConfig> {
  const tls = currentTls()
  const [view] = views
  if (view === undefined) throw new Error('no member of an existing cluster responds')
  checkToken(config, views)
  await checkUnambiguous(config, views, tls)
  const removed = views.flatMap((each) => each.removed)
  const members = views.flatMap((each) => each.members).filter(({ id }) => !removed.includes(id))
  const listed = members.filter((each) => haveSameUrls(config.member, each))
  // If an operator already added this member as a voter, reuse that ID. Removing and re-adding the
  // voter could fail, because the cluster may have no quorum until it starts.
  if (listed[0] !== undefined && listed.every((each) => !each.isLearner && !hasStarted(each)))
    return toJoinedConfig(config, view, listed[0].id)
  const others = members.filter((each) => !listed.includes(each))
  const cluster = { ...view, members: [...new Map(others.map((each) => [each.id, each])).values()] }
  for (const id of new Set(listed.map((each) => each.id))) {
    const ID = fromBigInt(memberIdOf(id))
    await callLeader('etcdserverpb.Cluster/MemberRemove', { ID }, cluster, tls).then(
      () => log.warn({ 'member-id': id }, 'removed the previous member with these peer URLs'),
      (error: unknown) => {
        if (!(error instanceof Error && error.message === memberNotFound.message)) throw error
      },
    )
  }
  const request = { peerURLs: config.member.peerUrls, isLearner: true }
  const added = await callLeader('coracle.Cluster/MemberAddWithPromotion', request, cluster, tls)
  if (!added.member) throw new Error("the leader's response does not include the new member")
  const id = nodeIdOf(toUnsigned(added.member.ID))
  log.info({ 'member-id': id, 'cluster-id': view.clusterId }, 'joined the cluster as a learner')
  return toJoinedConfig(config, cluster, id)
}

/**
 * Throws unless at least one peer has the same cluster token. This prevents a misconfigured member
 * from joining the wrong cluster.
 *
 * Not all peers have to match, because manually added members may have no token. The caller retries
 * on failure, because a matching peer may be temporarily down.
 */
function checkToken({ clusterToken }: ServerConfig, views: readonly ClusterView[]): void {
  const own = hashClusterToken(clusterToken)
  if (views.every(({ tokenHash = own }) => tokenHash !== own))
    throw new Error(
      'the running members have a different --initial-cluster-token; correct the token or --initial-cluster',
    )
}

async function checkUnambiguous(
  { member }: ServerConfig,
  views: readonly ClusterView[],
  tls: PeerRequestOptions['tls'],
): Promise<void> {
  const ids = new Set(views.map(({ clusterId }) => clusterId))
  if (ids.size > 1)
    throw new JoinError(
      `cannot join: the members in --initial-cluster belong to different clusters (${[...ids].join(', ')}); stop the members of the wrong cluster`,
    )
  // Check whether another running member uses our peer URLs, so that we do not remove it from the
  // cluster. We are not listening yet, so any response must come from another process.
  if ((await fetchView(member.peerUrls, tls)) !== null)
    throw new JoinError(
      `cannot join: another member is running at ${joinPeerUrls(member.peerUrls)}; give this member its own peer URLs`,
    )
}

/**
 * Sends a request to the leader. Tries each member in turn, because the member list does not
 * identify the leader.
 */
async function callLeader<Path extends keyof Methods>(
  path: Path,
  request: Init<RequestOf<Path>>,
  { clusterId, members }: ClusterView,
  tls: PeerRequestOptions['tls'],
): Promise<Methods[Path]['response']> {
  const { requests, responses } = codecsOf(path)
  const call = { path: `/${path}`, request: requests.encode(request) }
  const options = { clusterId, tls, timeoutMs: REQUEST_TIMEOUT_MS }
  let cause: unknown
  for (const { id, peerUrls } of members) {
    const leader = { id, address: joinPeerUrls(peerUrls) }
    const answer = await forwardCall({ ...call, leader }, options).catch((error: unknown) => {
      cause = error
      return null
    })
    if (answer === null) continue
    if ('response' in answer) return responses.decode(answer.response)
    if (answer.message !== notLeader.message) throw new Error(answer.message)
  }
  throw new Error('no leader responds', cause === undefined ? {} : { cause })
}
