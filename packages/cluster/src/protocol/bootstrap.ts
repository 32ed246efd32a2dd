/** Decides whether a member with empty storage should bootstrap a cluster or join one. */
import { bootstrapMembership, type Membership, type NodeId, type Peer } from '@coracle/raft-core'
import { DEFAULT_VOTERS, NO_ADDRESS, type Settings } from '../options.ts'
import { describeUnreachable, listReasons } from './describe.ts'
import { isSameCluster, newestReply } from './identity.ts'
import { hasData, type MemberReply, membersAmong, type Replies, type Reply } from './messages.ts'

/**
 * The additional `startNode` options for a new member: either the initial membership or the peers
 * of the cluster to join.
 */
export type Admission = { readonly membership: Membership } | { readonly contacts: readonly Peer[] }

/** Log index of the initial membership. */
const FOUNDING_INDEX = 1

/**
 * Time allowed for a running cluster to contact a restarted initial member, in election timeouts.
 */
const CALLED_TIMEOUTS = 2
/**
 * Time allowed for a cluster to elect a leader and contact all restarted members, in election
 * timeouts.
 */
export const ANNOUNCED_TIMEOUTS = 4

/**
 * Returns how long to wait before bootstrapping. The initial members may be empty because they lost
 * their disks. The delay gives the surviving members time to contact them, which prevents a second
 * cluster.
 *
 * The delay is longer if the initial members are a minority of the voters. In that case, the other
 * voters may not list them as seed peers, and so take longer to contact them.
 */
export function foundingDelayMs(settings: Settings): number {
  const { address, founders, voters = DEFAULT_VOTERS, electionMs } = settings
  if (address === NO_ADDRESS) return 0
  return (2 * founders.length < voters ? ANNOUNCED_TIMEOUTS : CALLED_TIMEOUTS) * electionMs
}

/**
 * Returns the initial membership if this member may bootstrap the cluster, otherwise null. Only the
 * first member in `founders` may bootstrap. Every other initial member must have reported empty
 * storage, because an unreachable member could have the last copy of the data.
 */
export function foundingMembership(
  self: Peer,
  founders: readonly string[],
  replies: Replies,
): Membership | null {
  if (founders[0] !== self.address) return null
  if ([...replies.values()].some(knowsCluster)) return null
  const peers = [self]
  for (const address of founders.slice(1)) {
    const reply = replies.get(address)
    if (reply?.state !== 'empty' || !isSameList(reply.founders, founders)) return null
    // Do not bootstrap if two addresses resolve to the same member. Members running release 0.2 do
    // not detect this misconfiguration themselves.
    if (peers.some(({ id }) => id === reply.id)) return null
    peers.push({ id: reply.id, address })
  }
  return bootstrapMembership(peers)
}

/** Selects the cluster that a majority of the given members belong to. */
export function chooseCluster(members: readonly MemberReply[]): MemberReply | undefined {
  for (const member of members) {
    const same = members.filter((other) => isSameCluster(member, other))
    if (2 * same.length > members.length) return newestReply(same)
  }
  return undefined
}

/** Returns the start options for `id` if a reply lists it as a member, otherwise null. */
export function findAdmission(id: NodeId, replies: Replies): Admission | null {
  for (const { membership, membershipIndex, isCommitted } of membersAmong(replies)) {
    if (!membership.peers.some((peer) => peer.id === id)) continue
    // The cluster still has its initial membership, so start with that membership in the local log.
    // This member can then become leader if the bootstrapping member fails.
    if (membershipIndex === FOUNDING_INDEX) return { membership }
    // A new learner starts only after the entry that adds it is committed, because an uncommitted
    // entry can be lost. A new voter starts immediately, because the leader may need its
    // acknowledgement to commit the entry.
    const isVoter = membership.voters.includes(id) || membership.outgoing.includes(id)
    if (isCommitted || isVoter) return { contacts: membership.peers }
  }
  return null
}

/** Describes what a member with no data is waiting for. */
export function awaitedByEmpty(self: Peer, founders: readonly string[], replies: Replies): string {
  const unreachable = describeUnreachable(replies)
  const members = membersAmong(replies)
  if (members.length > 0 && chooseCluster(members) === undefined)
    return 'its contacts to belong to one cluster: correct founders and join'
  const checking = [...replies].flatMap(([at, { state }]) => (state === 'checking' ? at : []))
  if (members.length === 0 && checking.length > 0)
    return `the startup checks of ${checking.toSorted().join(' and ')}${listReasons(unreachable)}`
  if ([...replies.values()].some(knowsCluster))
    return `a leader to add this member${listReasons(unreachable)}`
  if (!founders.includes(self.address))
    return `a cluster to join, since ${self.address} is not a founder${listReasons(unreachable)}`
  const differing = [...replies].flatMap(([address, reply]) =>
    reply.state === 'empty' && founders.includes(address) && !isSameList(reply.founders, founders)
      ? [`${address} has other founders (${reply.founders.join(', ')})`]
      : [],
  )
  const obstacles = [...unreachable, ...differing]
  if (obstacles.length > 0) return `all founders${listReasons(obstacles)}`
  return founders[0] === self.address
    ? 'any existing cluster to make contact before it bootstraps a new one'
    : `${founders[0]} to bootstrap the cluster`
}

export function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((each, at) => each === b[at])
}

function knowsCluster(reply: Reply): boolean {
  if (reply.state === 'empty') return reply.isJoining === true
  return reply.state === 'starting' || hasData(reply)
}
