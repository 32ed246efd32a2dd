/** The rules by which a member with an empty storage founds a cluster or enters one. */
import { bootstrapMembership, type Membership, type NodeId, type Peer } from '@coracle/raft-core'
import { DEFAULT_VOTERS, NO_ADDRESS, type Settings } from '../options.ts'
import { describeUnreachable, listReasons } from './describe.ts'
import { isSameCluster, newestReply } from './identity.ts'
import { hasData, type MemberReply, membersAmong, type Replies, type Reply } from './messages.ts'

/** What `startNode` needs for an empty storage. */
export type Admission = { readonly membership: Membership } | { readonly contacts: readonly Peer[] }

/** The index of the founding membership in the log. */
const FOUNDING_INDEX = 1

/** In this many election timeouts, a member calls on a founder that has fallen silent. */
const CALLED_TIMEOUTS = 2
/** In this many, a cluster elects a leader, which then calls on every silent member. */
export const ANNOUNCED_TIMEOUTS = 4

/**
 * How long the first founder listens before it founds. All founders can lose their disks while the
 * cluster runs on, and then know no address at which to ask for it. If they are a minority of the
 * voters, the others may not have them in their options.
 */
export function foundingDelayMs(settings: Settings): number {
  const { address, founders, voters = DEFAULT_VOTERS, electionMs } = settings
  if (address === NO_ADDRESS) return 0
  return (2 * founders.length < voters ? ANNOUNCED_TIMEOUTS : CALLED_TIMEOUTS) * electionMs
}

/**
 * The membership that `self` may found, or null. Only the first founder founds, and only if all
 * founders are empty: one that does not reply may be the last survivor of the cluster.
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
    // Release 0.2 replies to a request that was meant for another address.
    if (peers.some(({ id }) => id === reply.id)) return null
    peers.push({ id: reply.id, address })
  }
  return bootstrapMembership(peers)
}

/** The cluster to enter: the one to which more than half of these members belong. */
export function chooseCluster(members: readonly MemberReply[]): MemberReply | undefined {
  for (const member of members) {
    const same = members.filter((other) => isSameCluster(member, other))
    if (2 * same.length > members.length) return newestReply(same)
  }
  return undefined
}

/** The admission of `id`, if a reply lists it as a member; otherwise null. */
export function findAdmission(id: NodeId, replies: Replies): Admission | null {
  for (const { membership, membershipIndex, isCommitted } of membersAmong(replies)) {
    if (!membership.peers.some((peer) => peer.id === id)) continue
    // With the first entry in its own log, a founder can be elected if the first one is lost.
    if (membershipIndex === FOUNDING_INDEX) return { membership }
    // The entry that adds a learner may yet be truncated. A voter may be needed to commit it.
    const isVoter = membership.voters.includes(id) || membership.outgoing.includes(id)
    if (isCommitted || isVoter) return { contacts: membership.peers }
  }
  return null
}

/** For whom an empty member waits. */
export function awaitedByEmpty(self: Peer, founders: readonly string[], replies: Replies): string {
  const unreachable = describeUnreachable(replies)
  const members = membersAmong(replies)
  if (members.length > 0 && chooseCluster(members) === undefined)
    return 'its contacts to belong to one cluster: correct founders and join'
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
    ? 'any member of an earlier cluster, before it founds one'
    : `${founders[0]} to found the cluster`
}

export function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((each, at) => each === b[at])
}

function knowsCluster(reply: Reply): boolean {
  if (reply.state === 'empty') return reply.isJoining === true
  return reply.state === 'starting' || hasData(reply)
}
