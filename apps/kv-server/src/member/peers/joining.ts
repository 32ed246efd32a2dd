/**
 * Checks on first start whether this member may bootstrap a new cluster or join an existing one.
 */
import { memberIdOf } from '@coracle/etcd-api/internal'
import { sleep } from '@coracle/raft-core/internal'
import type { ServerConfig } from '../config/config.ts'
import type { InitialMember } from '../config/initial-cluster.ts'
import { joinPeerUrls } from './addresses.ts'
import { findBootstrapConflict, JoinError, WAITING_FOR_CONFLICT } from './bootstrap-rules.ts'
import type { StartupContext } from './context.ts'
import { IMPATIENT, PATIENT, PeerViews } from './peer-views.ts'
import { type ClusterView, hasStarted, type RemoteMember } from './protocol.ts'

export const RETRY_MS = 1_000

export interface JoinContext extends StartupContext {
  readonly signal: AbortSignal
}

/**
 * Validates a first start against the other members. Rejects with a {@link JoinError} if this
 * member has run before, because a member that lost its data must not vote again. When joining an
 * existing cluster, returns a configuration with the member ID that `member add` assigned.
 *
 * Waits while an initial member belongs to another cluster. No identity has been recorded yet, so
 * the operator can still restart this member with other flags.
 */
export async function bootstrapOrJoin(
  config: ServerConfig,
  context: JoinContext,
): Promise<ServerConfig> {
  const { environment, log, signal } = context
  const views = new PeerViews(config, context)
  if (!config.isNewCluster) return await join(config, views)
  for (let reported = ''; ; await sleep(environment, RETRY_MS, signal)) {
    signal.throwIfAborted()
    await views.refresh(reported === '' ? IMPATIENT : PATIENT)
    const conflict = findBootstrapConflict(config, views)
    if (conflict === null) return config
    if (conflict.isFatal) throw new JoinError(conflict.message)
    if (conflict.message !== reported) log.warn({ reason: conflict.message }, WAITING_FOR_CONFLICT)
    reported = conflict.message
  }
}

async function join(config: ServerConfig, views: PeerViews): Promise<ServerConfig> {
  const findCurrent = (): ClusterView | undefined => {
    const removed = views.latest.flatMap(({ view }) => view.removed)
    const current = views.latest
      .toSorted((a, b) => (a.address < b.address ? -1 : 1))
      .flatMap(({ view, isCurrent }) => (isCurrent ? view : []))
    // A lagging peer may still list the member that this one replaces.
    const isFresh = ({ members }: ClusterView) => !members.some(({ id }) => removed.includes(id))
    return current.find(isFresh) ?? current[0]
  }
  await views.refresh(IMPATIENT)
  if (findCurrent() === undefined) await views.refresh(PATIENT)
  const view = findCurrent()
  if (view === undefined)
    throw new JoinError(
      `cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs (${views.failures.join('; ')})`,
    )
  const { id } = findItself(config, view)
  const witnesses = views.latest.filter((peer) =>
    peer.view.members.some((each) => each.id === id && hasStarted(each)),
  )
  if (witnesses.length === 0) return toJoinedConfig(config, view, id)
  const advice = witnesses.some(({ isCurrent }) => isCurrent) ? '' : views.howToConfirm(witnesses)
  throw new JoinError(`member ${id} has already been bootstrapped${advice}`)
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
