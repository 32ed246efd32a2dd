/**
 * Checks on first start whether this member may bootstrap a new cluster or join an existing one.
 */
import { memberIdOf } from '@coracle/etcd-api'
import type { ServerConfig } from '../config/config.ts'
import type { InitialMember } from '../config/initial-cluster.ts'
import { joinPeerUrls } from './addresses.ts'
import { fetchPeerViews, findBootstrapConflict, hasStarted, JoinError } from './bootstrap-rules.ts'
import { type PeerRequestOptions, fetchClusterView } from './peer-client.ts'
import type { ClusterView, RemoteMember } from './protocol.ts'

/** Same timeout as in etcd. */
const JOIN_TIMEOUT_MS = 10_000

/**
 * Validates a first start against the other members. Rejects with a {@link JoinError} if this
 * member has run before, because a member that lost its data must not vote again. When joining an
 * existing cluster, returns a configuration with the member ID that `member add` assigned.
 */
export async function bootstrapOrJoin(
  config: ServerConfig,
  tls: PeerRequestOptions['tls'],
): Promise<ServerConfig> {
  if (!config.isNewCluster) return await join(config, tls)
  for (const view of await fetchPeerViews(config, tls)) {
    const conflict = findBootstrapConflict(config, view)
    if (conflict !== null) throw new JoinError(conflict)
  }
  return config
}

async function join(config: ServerConfig, tls: PeerRequestOptions['tls']): Promise<ServerConfig> {
  const urls = config.initialMembers
    .filter(({ name }) => name !== config.name)
    .flatMap(({ peerUrls }) => peerUrls)
    .toSorted()
  const view = await fetchClusterView(urls, { timeoutMs: JOIN_TIMEOUT_MS, tls })
  if (view === null)
    throw new JoinError(
      'cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs',
    )
  const { id } = findItself(config, view)
  const known = [view, ...(await fetchPeerViews(config, tls))].flatMap(({ members }) => members)
  if (known.some((each) => each.id === id && hasStarted(each)))
    throw new JoinError(`member ${id} has already been bootstrapped`)
  return toJoinedConfig(config, view, id)
}

/** Builds the configuration for joining an existing cluster with the given node ID. */
export function toJoinedConfig(
  config: ServerConfig,
  view: ClusterView,
  nodeId: string,
): ServerConfig {
  return {
    ...config,
    isNewCluster: false,
    member: { ...config.member, id: memberIdOf(nodeId), nodeId },
    clusterId: BigInt(`0x${view.clusterId}`),
    origin: view.origin,
    contacts: view.members.map(({ id, peerUrls }) => ({ id, address: joinPeerUrls(peerUrls) })),
  }
}

/**
 * Finds this member in the member list reported by a peer. The peer URLs in that list must match
 * the configured peer URLs.
 */
function findItself(
  { name, member, initialMembers }: ServerConfig,
  view: ClusterView,
): RemoteMember {
  const invalid = `error validating peerURLs: `
  if (view.members.length !== initialMembers.length)
    throw new JoinError(`${invalid}member count is unequal`)
  for (const remote of view.members)
    if (!initialMembers.some((each) => haveSameUrls(each, remote)))
      throw new JoinError(
        `${invalid}unmatched member while checking PeerURLs (${remote.id}, ${remote.peerUrls.join(',')})`,
      )
  const itself = view.members.find((remote) => haveSameUrls(member, remote))
  if (itself === undefined)
    throw new JoinError(`couldn't find local name "${name}" in the initial cluster configuration`)
  return itself
}

export function haveSameUrls(a: InitialMember, b: RemoteMember): boolean {
  return a.peerUrls.toSorted().join(',') === b.peerUrls.toSorted().join(',')
}
