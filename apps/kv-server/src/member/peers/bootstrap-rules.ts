/**
 * Decides whether a member with an empty Raft log may bootstrap, based on its peers' member lists.
 */
import type { ServerConfig } from '../config/config.ts'
import { DirectoryError } from '../data-dir/identity.ts'
import { isPasswordOrigin } from './origin.ts'
import { type PeerRequestOptions, fetchClusterView } from './peer-client.ts'
import type { ClusterView, RemoteMember } from './protocol.ts'

/** The connect timeout is short because the other members may not be running yet. */
const TIMEOUTS = { connectTimeoutMs: 1_000, timeoutMs: 5_000 }

/** Thrown if the member can neither bootstrap a new cluster nor join an existing one. */
export class JoinError extends DirectoryError {}

/**
 * Fetches the cluster membership from every reachable initial member, because a single member's
 * response may be stale.
 */
export async function fetchPeerViews(
  { initialMembers, member }: ServerConfig,
  tls: PeerRequestOptions['tls'],
): Promise<readonly ClusterView[]> {
  const others = initialMembers.filter(({ id }) => id !== member.id)
  const views = await Promise.all(others.map(({ peerUrls }) => fetchView(peerUrls, tls)))
  return views.filter((view) => view !== null)
}

export function fetchView(
  urls: readonly string[],
  tls: PeerRequestOptions['tls'],
): Promise<ClusterView | null> {
  return fetchClusterView(urls, { ...TIMEOUTS, tls })
}

/**
 * Whether the member has ever started. A member has no client URLs until it first contacts a
 * leader.
 */
export function hasStarted({ clientUrls }: RemoteMember): boolean {
  return clientUrls.length > 0
}

/** Whether the cluster has ever elected a leader, in which case it may contain data. */
export function isEstablished({ members }: ClusterView): boolean {
  return members.some(hasStarted)
}

/**
 * Checks whether a peer's member list conflicts with bootstrapping this member. Returns an error
 * message, or null if there is no conflict.
 */
export function findBootstrapConflict(config: ServerConfig, view: ClusterView): string | null {
  const { nodeId } = config.member
  if (view.members.some((each) => each.id === nodeId && hasStarted(each)))
    return `member ${nodeId} has already been bootstrapped`
  if (view.removed.includes(nodeId))
    return `member ${nodeId} has already been removed from the cluster`
  const isOther = view.clusterId !== config.clusterId.toString(16)
  // Allow a restored member to bootstrap even if the old cluster is still running, because the
  // restore is meant to replace that cluster.
  const isRestored = config.origin !== undefined && !isPasswordOrigin(config.origin)
  if (!isOther || !isEstablished(view) || isRestored) return null
  const urls = view.members.flatMap(({ peerUrls }) => peerUrls).join(',')
  return (
    `cannot bootstrap a new cluster: a member in --initial-cluster already belongs to cluster ${view.clusterId} (${urls}). ` +
    'To join that cluster, run `coracle member add`, and start this member with an empty data directory and ' +
    '--initial-cluster-state=existing. Otherwise, correct --initial-cluster and --initial-cluster-token'
  )
}
