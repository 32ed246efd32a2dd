/**
 * Decides whether a member with an empty Raft log may bootstrap, based on its peers' member lists.
 */
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError } from '../data-dir/identity.ts'
import { joinPeerUrls } from './addresses.ts'
import { isRestoredOrigin } from './origin.ts'
import type { PeerView, PeerViews } from './peer-views.ts'
import { type ClusterView, hasStarted, isEstablished } from './protocol.ts'

/** Thrown if the member can neither bootstrap a new cluster nor join an existing one. */
export class JoinError extends DirectoryError {}

export interface BootstrapConflict {
  readonly message: string
  /** Whether the member must exit. Otherwise, it waits for a newer response from the peer. */
  readonly isFatal: boolean
}

/** Returns the reason why this member must not bootstrap, or null if there is none. */
export function findBootstrapConflict(
  config: ServerConfig,
  views: PeerViews,
): BootstrapConflict | null {
  const conflicts = views.latest.flatMap((peer) => {
    const earlierRun = findEarlierRun(config, peer.view)
    const message =
      earlierRun ?? (isOtherCluster(config, peer.view) ? describeOtherCluster(peer) : null)
    return message === null ? [] : [{ ...peer, message, isFatal: !!earlierRun && peer.isCurrent }]
  })
  const fatal = conflicts.find(({ isFatal }) => isFatal)
  if (fatal !== undefined || conflicts[0] === undefined) return fatal ?? null
  return { message: conflicts[0].message + views.howToConfirm(conflicts), isFatal: false }
}

/** Whether {@link findBootstrapConflict} objects to this response. */
export function isConflict(config: ServerConfig, view: ClusterView): boolean {
  return findEarlierRun(config, view) !== null || isOtherCluster(config, view)
}

export function isSameCluster({ clusterId, origin }: ServerConfig, view: ClusterView): boolean {
  return view.clusterId === clusterId.toString(16) && view.origin === origin
}

/**
 * Returns the addresses of the voters that have not responded, if they are a majority together with
 * this member. They may then be the only ones that know of its earlier run, and of the writes that it
 * has acknowledged. Returns null if no response lists this member as a voter.
 */
export function listMissingWitnesses(
  config: ServerConfig,
  responses: readonly PeerView[],
): readonly string[] | null {
  const { nodeId } = config.member
  const own = responses.filter(({ view }) => isSameCluster(config, view))
  let witnesses: readonly string[] | null = null
  for (const { view } of own) {
    const voters = view.members.filter(({ isLearner }) => !isLearner)
    if (!voters.some(({ id }) => id === nodeId)) continue
    witnesses = voters
      .flatMap(({ id, peerUrls }) => (id === nodeId ? [] : joinPeerUrls(peerUrls)))
      .filter((address) => !own.some((peer) => peer.address === address))
    if (witnesses.length === 0 || 2 * (witnesses.length + 1) <= voters.length) return []
  }
  return witnesses
}

function findEarlierRun({ member: { nodeId } }: ServerConfig, view: ClusterView): string | null {
  if (view.members.some((each) => each.id === nodeId && hasStarted(each)))
    return `member ${nodeId} has already been bootstrapped`
  if (view.removed.includes(nodeId))
    return `member ${nodeId} has already been removed from the cluster`
  return null
}

function isOtherCluster(config: ServerConfig, view: ClusterView): boolean {
  const isOther = view.clusterId !== config.clusterId.toString(16)
  // Allow a restored member to bootstrap even if the old cluster is still running, because the
  // restore is meant to replace that cluster.
  return isOther && isEstablished(view) && !isRestoredOrigin(config.origin)
}

function describeOtherCluster({ address, view }: PeerView): string {
  return (
    `the initial member at ${address} already belongs to cluster ${view.clusterId}. ` +
    'To replace that cluster, restart each of its members with an empty data directory and the new flags. ' +
    'To join it, run `coracle member add`, and start this member with an empty data directory and ' +
    '--initial-cluster-state=existing. Otherwise, correct --initial-cluster and --initial-cluster-token'
  )
}

export const WAITING_FOR_CONFLICT = 'cannot bootstrap a new cluster yet; waiting'
